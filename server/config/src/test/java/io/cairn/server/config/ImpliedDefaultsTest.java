package io.cairn.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** CONFIG REWRITE saves {@code min-replicas-to-ack} in a group only if somebody has chosen its value. */
class ImpliedDefaultsTest {
    @ParameterizedTest
    @CsvSource({",,", ",0,0", ",2,2", "1,,1", "2,1,1"})
    void savesOnlyAChosenValue(String configured, String set, String saved) {
        String name = "min-replicas-to-ack";
        Configuration configuration = new Configuration();
        ConfigFile.load(
                configuration,
                "--group-enabled yes",
                configured == null ? "--timeout 0" : "--" + name + " " + configured);
        if (set != null) {
            configuration.set(List.of(new Configuration.Change(name, set)));
        }
        assertEquals(
                saved == null ? List.of() : List.of(name + " " + saved),
                ConfigFile.rewritten(configuration, List.of()).stream()
                        .filter(line -> line.startsWith(name + " "))
                        .toList());
    }
}
