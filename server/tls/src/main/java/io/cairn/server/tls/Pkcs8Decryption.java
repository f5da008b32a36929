package io.cairn.server.tls;

import static java.util.Map.entry;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Supplier;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.misc.MiscObjectIdentifiers;
import org.bouncycastle.asn1.misc.ScryptParams;
import org.bouncycastle.asn1.nist.NISTObjectIdentifiers;
import org.bouncycastle.asn1.nsri.NSRIObjectIdentifiers;
import org.bouncycastle.asn1.ntt.NTTObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.KeyDerivationFunc;
import org.bouncycastle.asn1.pkcs.PBES2Parameters;
import org.bouncycastle.asn1.pkcs.PBKDF2Params;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.crypto.BlockCipher;
import org.bouncycastle.crypto.Digest;
import org.bouncycastle.crypto.InvalidCipherTextException;
import org.bouncycastle.crypto.engines.AESEngine;
import org.bouncycastle.crypto.engines.ARIAEngine;
import org.bouncycastle.crypto.engines.CamelliaEngine;
import org.bouncycastle.crypto.engines.DESedeEngine;
import org.bouncycastle.crypto.generators.PKCS5S2ParametersGenerator;
import org.bouncycastle.crypto.generators.SCrypt;
import org.bouncycastle.crypto.modes.CBCBlockCipher;
import org.bouncycastle.crypto.paddings.PaddedBufferedBlockCipher;
import org.bouncycastle.crypto.params.KeyParameter;
import org.bouncycastle.crypto.params.ParametersWithIV;
import org.bouncycastle.crypto.util.DigestFactory;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;

/**
 * Decrypts PKCS#8 keys: PBES2 (RFC 8018) with Bouncy Castle, the older schemes with the JDK.
 *
 * <p>It uses Bouncy Castle's lightweight API, because Oracle's JDK loads a JCE provider only from a signed jar, and the
 * server's jar is unsigned.
 *
 * <p><i>Immutable.</i>
 */
final class Pkcs8Decryption {
    /** OpenSSL's limit. A corrupt cost parameter must not exhaust the heap. */
    private static final long MAX_SCRYPT_BYTES = 32 << 20;

    private record CbcCipher(Supplier<BlockCipher> engine, int keyBytes) {}

    private static final Map<ASN1ObjectIdentifier, CbcCipher> CIPHERS = Map.ofEntries(
            entry(PKCSObjectIdentifiers.des_EDE3_CBC, new CbcCipher(DESedeEngine::new, 24)),
            entry(NISTObjectIdentifiers.id_aes128_CBC, new CbcCipher(AESEngine::newInstance, 16)),
            entry(NISTObjectIdentifiers.id_aes192_CBC, new CbcCipher(AESEngine::newInstance, 24)),
            entry(NISTObjectIdentifiers.id_aes256_CBC, new CbcCipher(AESEngine::newInstance, 32)),
            entry(NTTObjectIdentifiers.id_camellia128_cbc, new CbcCipher(CamelliaEngine::new, 16)),
            entry(NTTObjectIdentifiers.id_camellia192_cbc, new CbcCipher(CamelliaEngine::new, 24)),
            entry(NTTObjectIdentifiers.id_camellia256_cbc, new CbcCipher(CamelliaEngine::new, 32)),
            entry(NSRIObjectIdentifiers.id_aria128_cbc, new CbcCipher(ARIAEngine::new, 16)),
            entry(NSRIObjectIdentifiers.id_aria192_cbc, new CbcCipher(ARIAEngine::new, 24)),
            entry(NSRIObjectIdentifiers.id_aria256_cbc, new CbcCipher(ARIAEngine::new, 32)));

    private static final Map<ASN1ObjectIdentifier, Supplier<Digest>> HMAC_DIGESTS = Map.of(
            PKCSObjectIdentifiers.id_hmacWithSHA1, DigestFactory::createSHA1,
            PKCSObjectIdentifiers.id_hmacWithSHA224, DigestFactory::createSHA224,
            PKCSObjectIdentifiers.id_hmacWithSHA256, DigestFactory::createSHA256,
            PKCSObjectIdentifiers.id_hmacWithSHA384, DigestFactory::createSHA384,
            PKCSObjectIdentifiers.id_hmacWithSHA512, DigestFactory::createSHA512,
            PKCSObjectIdentifiers.id_hmacWithSHA512_224, DigestFactory::createSHA512_224,
            PKCSObjectIdentifiers.id_hmacWithSHA512_256, DigestFactory::createSHA512_256);

    private Pkcs8Decryption() {}

    /**
     * Returns the encoded key.
     *
     * @throws NoSuchAlgorithmException if the cipher or the key derivation is not supported
     */
    static byte[] decrypt(PKCS8EncryptedPrivateKeyInfo key, String password)
            throws IOException, GeneralSecurityException, InvalidCipherTextException {
        if (!key.getEncryptionAlgorithm().getAlgorithm().equals(PKCSObjectIdentifiers.id_PBES2)) {
            return decryptLegacy(new EncryptedPrivateKeyInfo(key.getEncoded()), password);
        }
        PBES2Parameters scheme =
                PBES2Parameters.getInstance(key.getEncryptionAlgorithm().getParameters());
        CbcCipher algorithm = find(CIPHERS, scheme.getEncryptionScheme().getAlgorithm());
        KeyParameter secret =
                derive(scheme.getKeyDerivationFunc(), password.getBytes(StandardCharsets.UTF_8), algorithm.keyBytes());
        byte[] iv = ASN1OctetString.getInstance(scheme.getEncryptionScheme().getParameters())
                .getOctets();
        PaddedBufferedBlockCipher cipher = new PaddedBufferedBlockCipher(
                CBCBlockCipher.newInstance(algorithm.engine().get()));
        cipher.init(false, new ParametersWithIV(secret, iv));
        byte[] encrypted = key.getEncryptedData();
        byte[] plain = new byte[cipher.getOutputSize(encrypted.length)];
        int length = cipher.processBytes(encrypted, 0, encrypted.length, plain, 0);
        return Arrays.copyOf(plain, length + cipher.doFinal(plain, length));
    }

    private static KeyParameter derive(KeyDerivationFunc function, byte[] password, int keyBytes)
            throws NoSuchAlgorithmException {
        if (function.getAlgorithm().equals(MiscObjectIdentifiers.id_scrypt)) {
            ScryptParams scrypt = ScryptParams.getInstance(function.getParameters());
            int cost = scrypt.getCostParameter().intValueExact();
            int blockSize = scrypt.getBlockSize().intValueExact();
            int parallelism = scrypt.getParallelizationParameter().intValueExact();
            if (128.0 * blockSize * ((long) cost + parallelism) > MAX_SCRYPT_BYTES) {
                throw new NoSuchAlgorithmException("scrypt with more than 32 MB");
            }
            return new KeyParameter(
                    SCrypt.generate(password, scrypt.getSalt(), cost, blockSize, parallelism, keyBytes));
        }
        if (!function.getAlgorithm().equals(PKCSObjectIdentifiers.id_PBKDF2)) {
            throw new NoSuchAlgorithmException(function.getAlgorithm().getId());
        }
        PBKDF2Params pbkdf2 = PBKDF2Params.getInstance(function.getParameters());
        PKCS5S2ParametersGenerator generator = new PKCS5S2ParametersGenerator(
                find(HMAC_DIGESTS, pbkdf2.getPrf().getAlgorithm()).get());
        generator.init(password, pbkdf2.getSalt(), pbkdf2.getIterationCount().intValueExact());
        return (KeyParameter) generator.generateDerivedParameters(keyBytes * Byte.SIZE);
    }

    private static <T> T find(Map<ASN1ObjectIdentifier, T> algorithms, ASN1ObjectIdentifier id)
            throws NoSuchAlgorithmException {
        T algorithm = algorithms.get(id);
        if (algorithm == null) {
            throw new NoSuchAlgorithmException(id.getId());
        }
        return algorithm;
    }

    private static byte[] decryptLegacy(EncryptedPrivateKeyInfo key, String password) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance(key.getAlgName());
        cipher.init(
                Cipher.DECRYPT_MODE,
                SecretKeyFactory.getInstance(key.getAlgName()).generateSecret(new PBEKeySpec(password.toCharArray())),
                key.getAlgParameters());
        return cipher.doFinal(key.getEncryptedData());
    }
}
