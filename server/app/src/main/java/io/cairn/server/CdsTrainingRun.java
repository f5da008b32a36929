package io.cairn.server;

import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * The training run for class data sharing (CDS): starts a server, runs a few commands and shuts down. The launcher
 * ({@code ClassArchive}) runs it once to create an archive of the classes that a server loads.
 *
 * <p>The commands are sent over a socket, so that the archive includes the networking classes. The system assigns the
 * port to this server, so the commands cannot reach any other.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class CdsTrainingRun {
    private CdsTrainingRun() {}

    /** Runs with the data in {@code args[0]}, an empty directory. */
    public static void main(String[] args) throws IOException {
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, "--bind", "127.0.0.1", "--port", "0", "--dir", args[0], "--save", "");
        Server server = Main.start(configuration);
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            String commands = String.format(Locale.ROOT, """
                    SET a 1
                    GET a
                    INCR a
                    EXPIRE a 100
                    HSET h f v
                    LPUSH l e
                    SADD s m
                    ZADD z 1 m
                    EVAL "return redis.call('get', KEYS[1])" 1 a
                    MIGRATE 127.0.0.1 %d a 1 5000
                    DEL a h l s z
                    INFO
                    SHUTDOWN NOSAVE
                    """, server.port());
            client.getOutputStream().write(commands.getBytes(StandardCharsets.US_ASCII));
            client.getInputStream().readAllBytes();
        }
    }
}
