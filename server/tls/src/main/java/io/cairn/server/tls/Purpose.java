package io.cairn.server.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.List;
import org.bouncycastle.asn1.ASN1BitString;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.misc.MiscObjectIdentifiers;
import org.bouncycastle.asn1.misc.NetscapeCertType;
import org.bouncycastle.asn1.x509.KeyPurposeId;

/**
 * The role in which a peer presents its certificate, with the usage extensions that OpenSSL requires for it.
 *
 * <p><i>Immutable.</i>
 */
enum Purpose {
    CLIENT("client", KeyPurposeId.id_kp_clientAuth, NetscapeCertType.sslClient),
    SERVER("server", KeyPurposeId.id_kp_serverAuth, NetscapeCertType.sslServer);

    private static final int DIGITAL_SIGNATURE = 0;
    private static final int KEY_ENCIPHERMENT = 2;
    private static final int KEY_AGREEMENT = 4;

    private final String role;
    private final KeyPurposeId id;
    private final int netscapeType;

    Purpose(String role, KeyPurposeId id, int netscapeType) {
        this.role = role;
        this.id = id;
        this.netscapeType = netscapeType;
    }

    ASN1ObjectIdentifier id() {
        return id.toOID();
    }

    /** Applies to every certificate of a chain: a CA that is limited to servers cannot vouch for a client. */
    void checkExtendedKeyUsage(X509Certificate certificate)
            throws CertificateParsingException, RejectedCertificateException {
        List<String> usages = certificate.getExtendedKeyUsage();
        if (usages != null && !usages.contains(id.getId())) {
            throw unsuitable(certificate, "extended key usage");
        }
    }

    void checkLeaf(X509Certificate leaf) throws RejectedCertificateException {
        boolean[] usage = leaf.getKeyUsage();
        if (usage != null
                && !usage[DIGITAL_SIGNATURE]
                && !usage[KEY_AGREEMENT]
                && !(this == SERVER && usage[KEY_ENCIPHERMENT])) {
            throw unsuitable(leaf, "key usage");
        }
        byte[] type = leaf.getExtensionValue(MiscObjectIdentifiers.netscapeCertType.getId());
        if (type != null
                && (ASN1BitString.getInstance(ASN1OctetString.getInstance(type).getOctets())
                                        .intValue()
                                & netscapeType)
                        == 0) {
            throw unsuitable(leaf, "Netscape certificate type");
        }
    }

    private RejectedCertificateException unsuitable(X509Certificate certificate, String extension) {
        return new RejectedCertificateException(
                certificate, "its " + extension + " does not permit TLS " + role + " authentication");
    }
}
