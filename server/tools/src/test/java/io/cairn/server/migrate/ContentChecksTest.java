package io.cairn.server.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.ValueType;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.rdb.report.Survey;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.InfoFields;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.api.Test;

class ContentChecksTest {
    private static String missing(String info) {
        return ContentChecks.missingFeatures(InfoFields.parse(info));
    }

    @Test
    void namesWhatCairnLeavesOutOfRecentReleases() {
        assertTrue(missing("redis_version:8.12.0").matches(".*Roaring.*SADDEX.*GCRA.*ZMOVE.*BLESS.*"));
        assertEquals(missing("redis_version:8.12.0"), missing("redis_version:9.0.1"));
        assertTrue(missing("redis_version:7.2.4\nvalkey_version:9.2.0").contains("path hashes"));
        for (String info :
                List.of("redis_version:8.8.0", "redis_version:8.10.2", "valkey_version:9.1.0", "redis_version:x")) {
            assertEquals("", missing(info));
        }
    }

    @Test
    void findsJsonDocumentsWhoseNumbersWouldBeRounded() throws IOException {
        Survey survey = new Survey(new EngineSettings(new Configuration()).options(), 0, ":", 1, 1);
        RoundedDocuments rounded = new RoundedDocuments(survey.sink());
        for (String json : List.of("[0.1]", "[0.12345678901234567890123]")) {
            byte[] text = json.getBytes(UTF_8);
            ModuleValue.Text field = new ModuleValue.Text(text.length, new ByteArrayInputStream(text));
            byte[] key = ("key" + text.length).getBytes(UTF_8);
            rounded.module(0, key, -1, ValueType.JSON, ModuleValue.of(3, List.of(field)));
        }
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, UTF_8);
        Findings findings = new Findings(new Console(out, out), List.of("target"));
        rounded.report(findings);
        findings.print();
        assertTrue(
                printed.toString(UTF_8).matches("(?s)problem: .*\\(1, such as key27 in database 0\\).*"),
                printed.toString(UTF_8));
        assertEquals(2, survey.finish(List.of("source")).keys());
    }
}
