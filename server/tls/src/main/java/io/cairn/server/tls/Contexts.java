package io.cairn.server.tls;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.TlsDirectives;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One validated TLS configuration, which creates the engines of incoming and outgoing connections.
 *
 * <p>Incoming connections prefer BoringSSL for its speed. Outgoing connections prefer the JDK, because the server's key
 * type is not known in advance. {@link TlsSelfTest} overrides the preference if the provider cannot serve the
 * configuration.
 *
 * <p><i>Immutable.</i>
 */
final class Contexts {
    private static final Logger LOG = LoggerFactory.getLogger(Contexts.class);

    private final TlsProvider provider;
    private final List<ServerContexts> incoming = new ArrayList<>(); // those of provider first
    private final SslContext outgoing;
    private final String checkHost;
    private final List<CertificateExpiry> expiries = new ArrayList<>();

    /**
     * Reads and tests the configuration.
     *
     * @throws ConfigException naming the directive and the file that cannot be used
     */
    static Contexts of(Configuration configuration) {
        try {
            return new Contexts(configuration);
        } catch (SSLException | IllegalArgumentException e) {
            throw new ConfigException("cannot initialize TLS: " + HandshakeFailures.describe(e));
        }
    }

    private Contexts(Configuration configuration) throws SSLException {
        boolean isCluster = configuration.isYes(TlsDirectives.CLUSTER);
        boolean connects = isCluster || configuration.isYes(TlsDirectives.REPLICATION);
        boolean verifiesClients =
                isCluster || !configuration.text(TlsDirectives.AUTH_CLIENTS).equals("no");
        checkDirectives(configuration, connects || verifiesClients);
        Protocols protocols = Protocols.read(configuration);
        TrustStore trust = TrustStore.read(configuration);
        Credentials server = Credentials.read(
                configuration, TlsDirectives.CERT_FILE, TlsDirectives.KEY_FILE, TlsDirectives.KEY_PASS, trust);
        checkStrength(configuration, TlsDirectives.CERT_FILE, server, protocols);
        expiries.add(CertificateExpiry.of("server", server.certificate()));
        Credentials client = server;
        if (isSet(configuration, TlsDirectives.CLIENT_CERT_FILE)
                && isSet(configuration, TlsDirectives.CLIENT_KEY_FILE)) {
            client = Credentials.read(
                    configuration,
                    TlsDirectives.CLIENT_CERT_FILE,
                    TlsDirectives.CLIENT_KEY_FILE,
                    TlsDirectives.CLIENT_KEY_PASS,
                    trust);
            checkStrength(configuration, TlsDirectives.CLIENT_CERT_FILE, client, protocols);
            expiries.add(CertificateExpiry.of("client", client.certificate()));
        }
        CertificateExpiry.ofFirstCa(Stream.of(trust.certificates(), server.issuers(), client.issuers())
                        .flatMap(Collection::stream)
                        .toList())
                .ifPresent(expiries::add);
        PeerVerifier verifier = new PeerVerifier(trust, protocols.securityLevel());
        TlsSelfTest selfTest = new TlsSelfTest(protocols, server, client);

        // The certificates of peers are not known yet; they usually resemble those in the configuration.
        List<X509Certificate> known = new ArrayList<>(trust.certificates());
        known.addAll(List.of(server.certificate(), client.certificate()));

        TlsProvider first =
                configuration.text(TlsDirectives.PROVIDER).equals("jdk") ? TlsProvider.JDK : TlsProvider.BORINGSSL;
        List<TlsProvider> accepting = candidates(first, protocols, verifiesClients ? known : List.of());
        provider = selfTest.choose(accepting, Purpose.SERVER);
        for (TlsProvider each : accepting) {
            incoming.add(
                    each == provider ? 0 : incoming.size(),
                    new ServerContexts(configuration, each, protocols.supportedBy(each), server, verifier));
        }

        List<TlsProvider> connecting = candidates(TlsProvider.JDK, protocols, known);
        TlsProvider chosen = connects ? selfTest.choose(connecting, Purpose.CLIENT) : connecting.get(0);
        outgoing = protocols
                .supportedBy(chosen)
                .applyTo(chosen.client(client))
                .trustManager(verifier.expecting(ExpectedNames.read(configuration)))
                .endpointIdentificationAlgorithm(null) // decided for each connection
                .build();
        checkHost = configuration.text(TlsDirectives.CHECK_HOST);
        if (!OpenSsl.isAvailable()) {
            LOG.info(
                    "BoringSSL is not available; using the JDK for TLS reason={}",
                    String.valueOf(OpenSsl.unavailabilityCause()));
        }
    }

    /** The usable providers: those that accept all of the given peers first, and among equals the preferred one. */
    private static List<TlsProvider> candidates(
            TlsProvider preferred, Protocols protocols, List<X509Certificate> peers) {
        List<TlsProvider> providers = Stream.of(TlsProvider.values())
                .filter(each -> each.isAvailable()
                        && !protocols.supportedBy(each).versions().isEmpty())
                .sorted(Comparator.comparing(
                                (TlsProvider each) -> !peers.stream().allMatch(each::acceptsPeer))
                        .thenComparing(each -> each != preferred))
                .toList();
        if (providers.isEmpty()) {
            throw new ConfigException("tls-ciphers and tls-ciphersuites enable no supported cipher suite for "
                    + String.join(", ", protocols.versions()));
        }
        return providers;
    }

    private static boolean isSet(Configuration configuration, Directive directive) {
        return !configuration.text(directive).isEmpty();
    }

    private static void checkDirectives(Configuration configuration, boolean verifiesPeers) {
        for (Directive required : List.of(TlsDirectives.CERT_FILE, TlsDirectives.KEY_FILE)) {
            if (!isSet(configuration, required)) {
                throw new ConfigException(
                        required.name() + " is required for tls-port, tls-replication, tls-cluster and tls-metrics");
            }
        }
        if (verifiesPeers
                && !isSet(configuration, TlsDirectives.CA_FILE)
                && !isSet(configuration, TlsDirectives.CA_DIR)) {
            throw new ConfigException("tls-ca-cert-file or tls-ca-cert-dir is required for tls-auth-clients,"
                    + " tls-replication and tls-cluster");
        }
        if (isSet(configuration, TlsDirectives.DH_FILE)) {
            PemFile file = PemFile.read(TlsDirectives.DH_FILE, configuration.path(TlsDirectives.DH_FILE));
            if (file.blocksOfType("DH PARAMETERS", "X9.42 DH PARAMETERS").isEmpty()) {
                throw file.missing("DH parameters");
            }
        }
    }

    private static void checkStrength(
            Configuration configuration, Directive file, Credentials own, Protocols protocols) {
        try {
            protocols.securityLevel().check(own.certificate());
        } catch (RejectedCertificateException e) {
            throw PemFile.error(file, configuration.path(file), String.valueOf(e.getMessage()));
        }
    }

    /** The provider of incoming connections, unless a client offers only cipher suites that it lacks. */
    TlsProvider provider() {
        return provider;
    }

    List<CertificateExpiry> expiries() {
        return List.copyOf(expiries);
    }

    /** An engine for an outgoing connection. */
    SSLEngine newClientEngine(ByteBufAllocator allocator, String host, int port) {
        SSLEngine engine = outgoing.newEngine(allocator, host, port);
        ServerName.set(engine, host);
        if (checkHost.equals("yes") || (checkHost.equals("auto") && !ServerName.isAddress(host))) {
            ServerName.verify(engine);
        }
        return engine;
    }

    /**
     * An engine for an incoming connection.
     *
     * @param isNode whether the connection is to the cluster bus, which always requires a certificate
     * @param offeredSuiteIds from the ClientHello
     */
    SSLEngine newServerEngine(ByteBufAllocator allocator, boolean isNode, List<Integer> offeredSuiteIds) {
        return incoming.stream()
                .filter(contexts -> contexts.supportsAny(offeredSuiteIds))
                .findFirst()
                .orElse(incoming.get(0))
                .newEngine(allocator, isNode);
    }
}
