package io.cairn.server.tls;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.TlsDirectives;
import io.netty.handler.ssl.SslContextBuilder;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * The enabled protocol versions and cipher suites.
 *
 * <p><i>Immutable.</i>
 *
 * @param suites in order of preference
 */
record Protocols(List<String> versions, List<CipherSuite> suites, SecurityLevel securityLevel) {
    private static final String TLS_13 = "TLSv1.3";
    private static final List<String> VERSIONS = List.of("TLSv1", "TLSv1.1", "TLSv1.2", TLS_13);

    /** Everything that the providers implement, for the other side of a self-test. */
    static final Protocols ALL = new Protocols(VERSIONS, List.of(CipherSuite.values()), new SecurityLevel(0));

    /** Reads {@code tls-protocols}, {@code tls-ciphersuites} and {@code tls-ciphers}. */
    static Protocols read(Configuration configuration) {
        String text = configuration.text(TlsDirectives.CIPHERS);
        CipherList ciphers = CipherList.parse(text);
        if (ciphers.suites().isEmpty()) {
            throw new ConfigException("tls-ciphers selects no supported cipher suite: " + text);
        }
        List<CipherSuite> suites = Stream.concat(
                        tls13Suites(configuration.text(TlsDirectives.CIPHERSUITES)).stream(), ciphers.suites().stream())
                .filter(ciphers.securityLevel()::permits)
                .toList();
        return new Protocols(versions(configuration.text(TlsDirectives.PROTOCOLS)), suites, ciphers.securityLevel());
    }

    private static List<String> versions(String text) {
        if (text.isBlank()) {
            return List.of("TLSv1.2", TLS_13);
        }
        return Arrays.stream(text.strip().split("\\s+"))
                .map(word -> VERSIONS.stream()
                        .filter(word::equalsIgnoreCase)
                        .findFirst()
                        .orElseThrow(() -> new ConfigException(
                                "tls-protocols accepts " + String.join(", ", VERSIONS) + ", not '" + word + "'")))
                .distinct()
                .toList();
    }

    private static List<CipherSuite> tls13Suites(String text) {
        List<CipherSuite> suites = Arrays.stream(text.toUpperCase(Locale.ROOT).split("[:, ]+"))
                .flatMap(word ->
                        CipherSuite.TLS_13.stream().filter(suite -> suite.name().equals(word)))
                .distinct()
                .toList();
        if (!text.isEmpty() && suites.isEmpty()) {
            throw new ConfigException("tls-ciphersuites must include one of " + CipherSuite.TLS_13);
        }
        return text.isEmpty() ? CipherSuite.TLS_13 : suites;
    }

    /** The part that a provider can serve, which has no versions if there is none. */
    Protocols supportedBy(TlsProvider provider) {
        // BoringSSL cannot disable single suites of TLS 1.3, and without TLS 1.3 it would downgrade the client.
        if (provider == TlsProvider.BORINGSSL && versions.contains(TLS_13) && !suites.containsAll(CipherSuite.TLS_13)) {
            return new Protocols(List.of(), List.of(), securityLevel);
        }
        List<CipherSuite> supported = provider.supported(suites).stream()
                .filter(suite -> versions.stream().anyMatch(version -> belongsTo(suite, version)))
                .toList();
        List<String> usable = versions.stream()
                .filter(version -> supported.stream().anyMatch(suite -> belongsTo(suite, version)))
                .toList();
        return new Protocols(usable, supported, securityLevel);
    }

    private static boolean belongsTo(CipherSuite suite, String version) {
        return suite.isTls13() == version.equals(TLS_13);
    }

    SslContextBuilder applyTo(SslContextBuilder builder) {
        return builder.protocols(versions)
                .ciphers(suites.stream().map(CipherSuite::name).toList());
    }
}
