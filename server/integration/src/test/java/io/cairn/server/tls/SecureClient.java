package io.cairn.server.tls;

import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.TlsDirectives;
import io.cairn.testing.peer.Await;
import io.cairn.testing.tls.TestAuthority;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;

/**
 * A line-based client that uses the JDK's TLS.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class SecureClient implements AutoCloseable {
    private final SSLSocket socket;
    private final BufferedReader in;

    /** Connects with the certificate in {@code name.crt}, and trusts {@code ca.crt} beside it. */
    public SecureClient(int port, Path directory, String name) throws IOException, GeneralSecurityException {
        socket = (SSLSocket)
                context(directory, name).getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(Await.PATIENCE_MILLIS);
        in = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
    }

    /** Returns the TLS context of such a client. */
    public static SSLContext context(Path directory, String name) throws GeneralSecurityException, IOException {
        Configuration configuration = new Configuration();
        List<String> args = new ArrayList<>(TestAuthority.directives(directory, name));
        ConfigFile.load(configuration, args.toArray(String[]::new));
        TrustStore trust = TrustStore.read(configuration);
        Credentials own = Credentials.read(
                configuration, TlsDirectives.CERT_FILE, TlsDirectives.KEY_FILE, TlsDirectives.KEY_PASS, trust);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[] {own}, new TrustManager[] {new PeerVerifier(trust, SecurityLevel.DEFAULT)}, null);
        return context;
    }

    /** Sends a command in one line, and returns the first line of the answer. */
    public String call(String line) throws IOException {
        socket.getOutputStream().write((line + "\r\n").getBytes(StandardCharsets.UTF_8));
        String answer = String.valueOf(in.readLine());
        return answer.startsWith("$") && !answer.equals("$-1") ? in.readLine() : answer;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
