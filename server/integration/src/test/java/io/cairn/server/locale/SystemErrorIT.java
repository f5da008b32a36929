package io.cairn.server.locale;

import io.cairn.testing.Tier;
import io.cairn.testing.server.JavaCommand;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that each system error is recognized in other languages and encodings, and that no other is taken for it. */
final class SystemErrorIT {
    static List<SystemLocale> locales() {
        List<SystemLocale> locales =
                new ArrayList<>(List.of(SystemLocale.GERMAN_MESSAGES, SystemLocale.POLISH_LATIN_2));
        if (Tier.isFull()) {
            locales.addAll(List.of(
                    SystemLocale.TURKISH,
                    // In these two languages, the text of EIO is a part of that of EREMOTEIO.
                    new SystemLocale("de_DE.UTF-8", "fr"),
                    new SystemLocale("de_DE.UTF-8", "fi"),
                    // The C library transliterates the letters that the encoding lacks.
                    new SystemLocale("de_DE.ISO-8859-1", "pl"),
                    new SystemLocale("ru_RU.KOI8-R", "ru"),
                    new SystemLocale("ja_JP.EUC-JP", "ja")));
        }
        return locales;
    }

    @ParameterizedTest
    @MethodSource("locales")
    void recognizesTranslatedErrors(SystemLocale locale) throws Exception {
        List<String> command = new ArrayList<>(List.of("sh", "-c", "ulimit -n 1024 && exec \"$@\"", "sh"));
        command.addAll(JavaCommand.of(List.of(), ErrorClassification.class.getName(), List.of()));
        SystemLocale.run(locale.applyTo(new ProcessBuilder(command)), 0);
    }
}
