package io.cairn.server.tool;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** The value of {@code -u}, with the syntax of redis-cli. A part that the URI omits is null. */
record ServerUri(
        boolean isSecure,
        @Nullable String user,
        @Nullable String password,
        @Nullable String host,
        @Nullable Integer port,
        @Nullable Integer database) {
    static final String WHOLE_SERVER =
            "this command applies to all databases of a server: remove the database number from the URI";

    private static final Pattern SYNTAX = Pattern.compile(
            "(?:redis|valkey)(?<tls>s)?://(?:(?:(?<user>[^:]*):)?(?<password>.*)@)?"
                    + "(?:\\[(?<ipv6>[^]@]+)]|(?<host>[^:/@\\[]+))?(?::(?<port>[0-9]{1,5}))?"
                    + "(?:/(?<database>[0-9]{1,9})?)?",
            Pattern.CASE_INSENSITIVE);

    /** Parses a URI. An error never quotes it, because it may contain a password. */
    static ServerUri parse(String text) {
        Matcher uri = SYNTAX.matcher(text);
        if (!uri.matches()) {
            throw new TypeConversionException("expected redis://[[USER:]PASSWORD@]HOST[:PORT], or rediss:// for TLS");
        }
        return new ServerUri(
                uri.group("tls") != null,
                decode(uri.group("user")),
                decode(uri.group("password")),
                uri.group("ipv6") == null ? uri.group("host") : uri.group("ipv6"),
                number(uri.group("port")),
                number(uri.group("database")));
    }

    /** Whether it names a database other than 0, which is where every connection starts and which many URIs spell out. */
    boolean selectsDatabase() {
        return database != null && database != 0;
    }

    private static @Nullable Integer number(@Nullable String digits) {
        return digits == null ? null : Integer.valueOf(digits);
    }

    private static @Nullable String decode(@Nullable String part) {
        if (part == null || part.isEmpty()) {
            return null;
        }
        try {
            return URLDecoder.decode(part.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException("invalid percent-encoding in the credentials: write % as %25");
        }
    }

    /** Connects {@link #parse} to picocli. */
    static final class Converter implements ITypeConverter<ServerUri> {
        @Override
        public ServerUri convert(String text) {
            return parse(text);
        }
    }
}
