package io.cairn.server.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

/**
 * A certificate failed validation. The message names its subject, its issuer and the reason.
 *
 * <p><i>Immutable.</i>
 */
final class RejectedCertificateException extends CertificateException {
    private static final long serialVersionUID = 1;

    RejectedCertificateException(X509Certificate certificate, String reason) {
        super(Certificates.printable("certificate " + Certificates.name(certificate) + " issued by "
                + Certificates.name(certificate.getIssuerX500Principal()) + ": " + reason));
    }

    RejectedCertificateException(X509Certificate certificate, String reason, Throwable cause) {
        this(certificate, reason);
        initCause(cause);
    }
}
