package io.cairn.server.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1String;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.GeneralName;

/**
 * The names in a certificate: those that {@code tls-auth-clients-user} maps to an ACL user, and its host names.
 *
 * <p><i>Immutable.</i>
 */
final class CertificateNames {
    private CertificateNames() {}

    /** The first common name, or the URI subject alternative names; empty without a client certificate. */
    static List<String> of(SSLSession session, boolean areUris) {
        try {
            X509Certificate certificate = Certificates.parse(session.getPeerCertificates()[0].getEncoded());
            if (areUris) {
                return alternatives(certificate, GeneralName.uniformResourceIdentifier);
            }
            return commonNames(certificate).stream().limit(1).toList();
        } catch (SSLPeerUnverifiedException | CertificateException e) {
            return List.of();
        }
    }

    /** The DNS subject alternative names, or the common names if there are none. */
    static List<String> hosts(X509Certificate certificate) throws CertificateException {
        List<String> names = alternatives(certificate, GeneralName.dNSName);
        return names.isEmpty() ? commonNames(certificate) : names;
    }

    private static List<String> commonNames(X509Certificate certificate) {
        return attributes(
                X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded()), BCStyle.CN);
    }

    private static List<String> alternatives(X509Certificate certificate, int type) throws CertificateException {
        Collection<List<?>> names = certificate.getSubjectAlternativeNames();
        return Objects.requireNonNullElse(names, List.<List<?>>of()).stream()
                .filter(name -> Objects.equals(name.get(0), type))
                .map(name -> String.valueOf(name.get(1)))
                .toList();
    }

    /** The string values of one attribute type in a distinguished name. */
    static List<String> attributes(X500Name name, ASN1ObjectIdentifier type) {
        return Arrays.stream(name.getRDNs(type))
                .flatMap(rdn -> Arrays.stream(rdn.getTypesAndValues()))
                .filter(attribute -> attribute.getType().equals(type) && attribute.getValue() instanceof ASN1String)
                .map(attribute -> ((ASN1String) attribute.getValue()).getString())
                .toList();
    }
}
