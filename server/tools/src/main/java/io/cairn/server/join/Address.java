package io.cairn.server.join;

import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.ServerSession;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * The address of a server as the user gives it: {@code HOST:PORT}, or {@code [IPV6]:PORT}.
 *
 * <p><i>Immutable.</i>
 */
public record Address(String host, int port) {
    private static final Pattern SYNTAX =
            Pattern.compile("(?:\\[([0-9a-f:.]+)]|([\\w.-]+|[0-9a-f.]*:[0-9a-f.]*:[0-9a-f:.]*)):([0-9]{1,5})");
    private static final int MAX_PORT = 65_535;

    /** Parses an address. An error does not quote it, because a URI may contain a password. */
    public static Address parse(String text) {
        Matcher parts = SYNTAX.matcher(text.toLowerCase(Locale.ROOT));
        int port = parts.matches() ? Integer.parseInt(parts.group(3)) : 0;
        if (port < 1 || port > MAX_PORT) {
            throw new TypeConversionException("expected HOST:PORT, with a port from 1 to " + MAX_PORT);
        }
        return new Address(parts.group(1) == null ? parts.group(2) : parts.group(1), port);
    }

    /** Runs one command whose reply is a string or an integer. */
    public String call(LoginOptions login, String... command) throws IOException {
        try (ServerSession session = login.connect(host, port)) {
            return session.call(command);
        }
    }

    /** Returns the sections of INFO on the node's role, once it has loaded its data. */
    InfoFields loadedInfo(LoginOptions login) throws IOException {
        return requireLoaded(call(login, "INFO", "replication", "persistence", "cluster"));
    }

    /** Parses the node's INFO, and asks for another round while it is loading its data. */
    InfoFields requireLoaded(String reply) throws Rounds.Pending {
        InfoFields info = InfoFields.parse(reply);
        if (info.number("loading") == 1) {
            throw new Rounds.Pending(this + " to load its data");
        }
        return info;
    }

    /** Runs one command whose reply alternates between names and values. */
    public Map<String, String> pairs(LoginOptions login, String... command) throws IOException {
        try (ServerSession session = login.connect(host, port)) {
            return pairs(session, command);
        }
    }

    /** The same on an open session. */
    public static Map<String, String> pairs(ServerSession session, String... command) throws IOException {
        session.send(command);
        List<Object> reply = session.receiveAll();
        Map<String, String> pairs = new HashMap<>();
        for (int i = 0; i + 1 < reply.size(); i += 2) {
            if (reply.get(i) instanceof byte[] name && reply.get(i + 1) instanceof byte[] value) {
                pairs.put(new String(name, StandardCharsets.UTF_8), new String(value, StandardCharsets.UTF_8));
            }
        }
        return pairs;
    }

    /** Resolves the host, because MEET takes only an IP address. */
    String ip() throws ToolException {
        try {
            return InetAddress.getByName(host).getHostAddress();
        } catch (UnknownHostException e) {
            throw new ToolException("cannot resolve " + host, "check the address", e);
        }
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }

    /** Connects {@link #parse} to picocli. */
    static final class Converter implements ITypeConverter<Address> {
        @Override
        public Address convert(String text) {
            return parse(text);
        }
    }
}
