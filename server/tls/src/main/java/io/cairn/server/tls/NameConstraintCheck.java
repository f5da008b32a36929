package io.cairn.server.tls;

import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.Certificate;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.NameConstraintValidatorException;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.PKIXNameConstraintValidator;
import org.jspecify.annotations.Nullable;

/**
 * Applies the name constraints of a CA (RFC 5280, section 4.2.1.10) to the certificates below it.
 *
 * <p>As in OpenSSL, the common name of a leaf without DNS names is constrained only if it looks like a host name with a
 * dot. The JDK would also reject a user name such as {@code CN=alice}.
 *
 * <p><i>Immutable.</i>
 */
final class NameConstraintCheck {
    private static final Pattern HOST_NAME = Pattern.compile("\\w[\\w-]*+(?:\\.\\w[\\w-]*+)++");

    private NameConstraintCheck() {}

    static void check(X509Certificate ca, X509Certificate leaf, List<X509Certificate> intermediates)
            throws RejectedCertificateException {
        if (ca.getExtensionValue(Extension.nameConstraints.getId()) == null) {
            return;
        }
        NameConstraints constraints = NameConstraints.getInstance(
                Extensions.getExtensionParsedValue(extensions(ca), Extension.nameConstraints));
        PKIXNameConstraintValidator validator = new PKIXNameConstraintValidator();
        if (constraints.getPermittedSubtrees() != null) {
            validator.intersectPermittedSubtree(constraints.getPermittedSubtrees());
        }
        if (constraints.getExcludedSubtrees() != null) {
            for (GeneralSubtree subtree : constraints.getExcludedSubtrees()) {
                validator.addExcludedSubtree(subtree);
            }
        }
        check(validator, ca, leaf, true);
        for (X509Certificate intermediate : intermediates) {
            check(validator, ca, intermediate, false);
        }
    }

    private static void check(
            PKIXNameConstraintValidator validator, X509Certificate ca, X509Certificate certificate, boolean isLeaf)
            throws RejectedCertificateException {
        for (GeneralName name : names(certificate, isLeaf)) {
            try {
                validator.checkPermitted(name);
                validator.checkExcluded(name);
            } catch (NameConstraintValidatorException e) {
                throw new RejectedCertificateException(
                        certificate, name.getName() + " violates the name constraints of " + Certificates.name(ca), e);
            }
        }
    }

    private static List<GeneralName> names(X509Certificate certificate, boolean isLeaf) {
        List<GeneralName> names = new ArrayList<>();
        GeneralNames alternative =
                GeneralNames.fromExtensions(extensions(certificate), Extension.subjectAlternativeName);
        if (alternative != null) {
            names.addAll(List.of(alternative.getNames()));
        }
        X500Name subject =
                X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
        if (isLeaf && names.stream().noneMatch(name -> name.getTagNo() == GeneralName.dNSName)) {
            CertificateNames.attributes(subject, BCStyle.CN).stream()
                    .filter(HOST_NAME.asMatchPredicate())
                    .forEach(host -> names.add(new GeneralName(GeneralName.dNSName, host)));
        }
        CertificateNames.attributes(subject, BCStyle.EmailAddress)
                .forEach(address -> names.add(new GeneralName(GeneralName.rfc822Name, address)));
        if (subject.size() > 0) {
            names.add(new GeneralName(subject));
        }
        return names;
    }

    private static @Nullable Extensions extensions(X509Certificate certificate) {
        return Certificate.getInstance(Certificates.encoded(certificate)).getExtensions();
    }
}
