package io.cairn.server.tls;

import io.netty.handler.ssl.NotSslRecordException;
import java.nio.channels.ClosedChannelException;
import java.util.Locale;
import javax.net.ssl.SSLException;

/**
 * Turns the handshake exceptions of both TLS providers into one line for the server log.
 *
 * <p><i>Immutable.</i>
 */
final class HandshakeFailures {
    private static final String NO_CERTIFICATE = "the peer sent no certificate";
    private static final String KEY_TYPE_HINT = " (an Ed25519, Ed448, P-521 or RSA-PSS key requires tls-provider jdk)";

    private HandshakeFailures() {}

    static String describe(Throwable failure) {
        Throwable deepest = failure;
        for (Throwable each = failure; each != null; each = each.getCause()) {
            if (each instanceof RejectedCertificateException) {
                return String.valueOf(each.getMessage());
            }
            if (each instanceof NotSslRecordException) {
                return "the peer does not use TLS";
            }
            if (each instanceof ClosedChannelException) {
                return "the peer closed the connection during the handshake";
            }
            if (each instanceof SSLException || deepest == failure) {
                deepest = each;
            }
        }
        return describe(String.valueOf(deepest.getMessage()));
    }

    /**
     * BoringSSL: {@code error:10000418:SSL routines:OPENSSL_internal:TLSV1_ALERT_UNKNOWN_CA}; JDK:
     * {@code Received fatal alert: unknown_ca}.
     */
    private static String describe(String message) {
        String reason = Certificates.printable(message.substring(message.lastIndexOf(':') + 1)
                .strip()
                .replace('_', ' ')
                .toLowerCase(Locale.ROOT));
        if (message.contains("Empty client certificate chain")) {
            return NO_CERTIFICATE;
        }
        // A client withholds its certificate if BoringSSL offers no signature algorithm for its key.
        if (reason.contains("did not return a certificate")) {
            return NO_CERTIFICATE + KEY_TYPE_HINT;
        }
        if (reason.contains("wrong signature type")) {
            return reason + KEY_TYPE_HINT;
        }
        int alert = reason.indexOf("alert ");
        if (alert >= 0 || message.contains("Received fatal alert")) {
            return "the peer sent an alert: " + (alert < 0 ? reason : reason.substring(alert + "alert ".length()));
        }
        return reason;
    }
}
