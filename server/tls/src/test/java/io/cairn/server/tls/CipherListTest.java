package io.cairn.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.config.ConfigException;
import io.cairn.testing.Seeded;
import io.cairn.testing.tls.OpenSslFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the evaluation of cipher lists with {@code openssl ciphers}, including the order. */
class CipherListTest {
    private static final List<String> WORDS =
            List.of(("ALL HIGH MEDIUM LOW RSA kRSA aRSA ECDH ECDHE EECDH kECDHE kEECDH DH DHE EDH"
                            + " kDHE kEDH ECDSA aECDSA AES AES128 AES256 AESGCM AESCCM CHACHA20 CBC SHA SHA1 SHA256 SHA384 SSLv3 TLSv1"
                            + " TLSv1.0 TLSv1.2 FIPS aNULL eNULL MD5 3DES PSK COMPLEMENTOFDEFAULT nonsense")
                    .split(" "));

    private static OpenSslFiles openSsl;

    /** The suites that both sides implement; builds of OpenSSL differ. */
    private static List<String> common;

    @BeforeAll
    static void findCommonSuites(@TempDir Path directory) throws Exception {
        openSsl = new OpenSslFiles(directory);
        common = new ArrayList<>(names(CipherSuite.UP_TO_TLS_12));
        common.retainAll(evaluate("ALL"));
        assertTrue(common.contains("ECDHE-RSA-AES256-SHA384"), common.toString());
    }

    private static List<String> names(List<CipherSuite> suites) {
        return suites.stream().map(CipherSuite::openSslName).toList();
    }

    private static List<String> evaluate(String list) throws Exception {
        return List.of(
                openSsl.attempt("ciphers -- " + list, "").output().strip().split(":"));
    }

    private static void assertSameAsOpenSsl(String list) throws Exception {
        assertEquals(
                evaluate(list).stream().filter(common::contains).toList(),
                names(CipherList.parse(list).suites()).stream()
                        .filter(common::contains)
                        .toList(),
                list);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DEFAULT",
                "DEFAULT:!MEDIUM",
                "DEFAULT@SECLEVEL=2",
                "HIGH@STRENGTH",
                "HIGH:!RSA",
                "HIGH:!CBC",
                "ECDH+AESGCM:!aNULL",
                "AES256-SHA,ECDHE-RSA-AES256-SHA384;nonsense:AES256-SHA",
                "AES256-SHA:-kRSA:kRSA",
                "!SHA1:ALL:+ECDHE-RSA-AES256-GCM-SHA384"
            })
    void evaluatesCommonLists(String list) throws Exception {
        assertSameAsOpenSsl(list);
    }

    @Test
    void supportsEveryKeyword() throws Exception {
        for (String word : WORDS) {
            assertSameAsOpenSsl(word);
        }
    }

    @Seeded(runs = 1, longRuns = 30)
    void evaluatesRandomLists(long seed) throws Exception {
        Random random = new Random(seed);
        List<String> operators = List.of(":", ":", ":", ":-", ":!", ":+", "+");
        for (int i = 0; i < 30; i++) {
            StringBuilder list = new StringBuilder("AES128");
            for (int rule = 0; rule < 8; rule++) {
                list.append(operators.get(random.nextInt(operators.size())))
                        .append(WORDS.get(random.nextInt(WORDS.size())));
            }
            assertSameAsOpenSsl(list + (random.nextInt(4) == 0 ? ":@STRENGTH" : ""));
        }
    }

    @Test
    void readsTheSecurityLevel() {
        assertEquals(2, CipherList.parse("").securityLevel().level());
        assertEquals(
                0, CipherList.parse("HIGH @SECLEVEL=0 !RSA").securityLevel().level());
    }

    @ParameterizedTest
    @ValueSource(strings = {"HIGH:@SECLEVEL=6", "HIGH:@FAST", "HIGH:!", "\"HIGH\""})
    void refusesSyntaxErrors(String list) {
        assertThrows(ConfigException.class, () -> CipherList.parse(list));
    }
}
