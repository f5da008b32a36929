package io.cairn.server.config;

import io.cairn.server.config.Directive.Kind;
import io.cairn.server.config.Directive.Section;
import java.util.List;

/**
 * The TLS directives.
 *
 * <p><i>Immutable.</i>
 */
public final class TlsDirectives {
    private static final int MAX_INT = Integer.MAX_VALUE;

    static final Section SECTION = new Section("tls");

    public static final Directive PORT = SECTION.directive(Kind.INTEGER, "tls-port", "0")
            .range(0, 65535)
            .doc("TCP port for TLS connections, in addition to port; 0 disables it.");
    public static final Directive CERT_FILE = SECTION.directive(Kind.TEXT, "tls-cert-file", "")
            .doc(
                    "The server's certificate in PEM, with its intermediate certificates. CONFIG SET reloads the file even if the name is unchanged.");
    public static final Directive KEY_FILE =
            SECTION.directive(Kind.TEXT, "tls-key-file", "").doc("The private key of tls-cert-file in PEM.");
    public static final Directive KEY_PASS = SECTION.directive(Kind.TEXT, "tls-key-file-pass", "")
            .secret()
            .doc("Password of tls-key-file; empty for none.");
    public static final Directive CLIENT_CERT_FILE = SECTION.directive(Kind.TEXT, "tls-client-cert-file", "")
            .doc("Certificate for outgoing connections; empty for tls-cert-file.");
    public static final Directive CLIENT_KEY_FILE =
            SECTION.directive(Kind.TEXT, "tls-client-key-file", "").doc("The private key of tls-client-cert-file.");
    public static final Directive CLIENT_KEY_PASS = SECTION.directive(Kind.TEXT, "tls-client-key-file-pass", "")
            .secret()
            .doc("Password of tls-client-key-file; empty for none.");
    public static final Directive CA_FILE =
            SECTION.directive(Kind.TEXT, "tls-ca-cert-file", "").doc("Trusted CA certificates in PEM.");
    public static final Directive CA_DIR =
            SECTION.directive(Kind.TEXT, "tls-ca-cert-dir", "").doc("Directory with further trusted CA certificates.");
    public static final Directive CRL_FILE = SECTION.directive(Kind.TEXT, "tls-crl-file", "")
            .doc(
                    "CRLs in PEM, one for each issuing CA. A certificate is rejected if it is revoked or its issuer has no valid CRL. Empty disables the check.");
    public static final Directive CHECK_HOST = SECTION.directive(Kind.CHOICE, "tls-check-hostname", "auto")
            .choices("auto", "yes", "no")
            .doc(
                    "Whether outgoing connections (to the primary, to other nodes, from MIGRATE) verify that the certificate matches the host name or address. auto verifies a peer that is given by name, but not one that is given by IP address.");
    public static final Directive EXPECTED_PEER_NAME = SECTION.directive(Kind.TEXT, "tls-expected-peer-name", "")
            .doc(
                    "Names in quotes and separated by spaces, one of which the certificate of another server must have: on the cluster bus in both directions, and on other outgoing connections. They replace the check of the host name. Empty for any name.");
    public static final Directive AUTH_CLIENTS = SECTION.directive(Kind.CHOICE, "tls-auth-clients", "yes")
            .choices("no", "yes", "optional")
            .doc(
                    "Whether clients must present a certificate from a trusted CA; with optional they may omit it. The cluster bus always requires one.");
    public static final Directive CLIENTS_USER = SECTION.directive(Kind.CHOICE, "tls-auth-clients-user", "off")
            .choices("CN", "URI", "off")
            .doc(
                    "The field of a client certificate that names the ACL user to authenticate as: the common name, or a URI subject alternative name.");
    public static final Directive REPLICATION = SECTION.directive(Kind.YES_NO, "tls-replication", "no")
            .doc("Whether this server uses TLS to connect to its primary.");
    public static final Directive CLUSTER =
            SECTION.directive(Kind.YES_NO, "tls-cluster", "no").doc("Whether the cluster bus and MIGRATE use TLS.");
    public static final Directive METRICS = SECTION.directive(Kind.YES_NO, "tls-metrics", "no")
            .doc("Whether metrics-port serves HTTPS instead of HTTP. tls-auth-clients applies to it.");
    public static final Directive PROTOCOLS = SECTION.directive(Kind.TEXT, "tls-protocols", "")
            .doc(
                    "Enabled protocol versions, in quotes and separated by spaces: TLSv1, TLSv1.1, TLSv1.2, TLSv1.3; empty for the last two.");
    public static final Directive CIPHERS = SECTION.directive(Kind.TEXT, "tls-ciphers", "")
            .doc("Cipher suites up to TLSv1.2 and the security level, as an OpenSSL cipher list; empty for DEFAULT.");
    public static final Directive CIPHERSUITES = SECTION.directive(Kind.TEXT, "tls-ciphersuites", "")
            .doc("Cipher suites for TLSv1.3, separated by colons; empty for all.");
    public static final Directive PREFER_OWN = SECTION.directive(Kind.YES_NO, "tls-prefer-server-ciphers", "no")
            .doc("Whether the server's order of cipher suites takes precedence over the client's.");
    public static final Directive PROVIDER = SECTION.directive(Kind.CHOICE, "tls-provider", "auto")
            .choices("auto", "jdk")
            .doc(
                    "TLS implementation for incoming connections. auto prefers BoringSSL, which is faster. Set jdk if clients have Ed25519, Ed448, P-521 or RSA-PSS keys and no configured certificate does.");
    public static final Directive DH_FILE = SECTION.directive(Kind.TEXT, "tls-dh-params-file", "")
            .effect("the file is checked but not used: DHE uses standard groups")
            .doc("Parameters for finite-field Diffie-Hellman.");
    public static final Directive SESSIONS = SECTION.directive(Kind.YES_NO, "tls-session-caching", "yes")
            .doc("Whether clients may resume a session, which saves most of a handshake.");
    public static final Directive MAX_SESSIONS = SECTION.directive(Kind.INTEGER, "tls-session-cache-size", "20480")
            .range(0, MAX_INT)
            .doc("Maximum number of cached sessions; 0 for no limit.");
    public static final Directive SESSION_SECONDS = SECTION.directive(Kind.INTEGER, "tls-session-cache-timeout", "300")
            .range(0, MAX_INT)
            .doc("Lifetime of a cached session in seconds.");
    public static final Directive RELOAD_SECONDS = SECTION.directive(Kind.INTEGER, "tls-auto-reload-interval", "0")
            .range(0, MAX_INT)
            .doc("Interval in seconds at which changed TLS files are reloaded; 0 disables it.");

    /** All TLS directives, in the order of the documentation. */
    public static List<Directive> all() {
        return SECTION.directives();
    }

    private TlsDirectives() {}
}
