package io.cairn.engine.directory;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.cairn.platform.files.StateFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What a full resync knew about the data that it moved to {@code replaced/}. The copy that a repair keeps has no note.
 *
 * <pre>
 *   REPLACED := 'cairn-replaced 1' LF keys ' ' ( 'review' | 'spare' ) LF
 * </pre>
 *
 * <p><i>Immutable.</i>
 *
 * @param needsReview whether the copy may have acknowledged writes that the primary lacks
 */
public record ReplacedNote(long keys, boolean needsReview) {
    private static final String HEADER = "cairn-replaced 1\n";
    private static final Pattern CONTENT = Pattern.compile(HEADER + "([0-9]{1,18}) (review|spare)\n");

    /** Returns the note of a copy, or null if it has none. A corrupt note makes the copy the most valuable one. */
    public static @Nullable ReplacedNote of(Path copy) throws IOException {
        String text = file(copy).read(ISO_8859_1);
        if (text == null) {
            return null;
        }
        Matcher content = CONTENT.matcher(text);
        return content.matches()
                ? new ReplacedNote(
                        Long.parseLong(content.group(1)), content.group(2).equals("review"))
                : new ReplacedNote(Long.MAX_VALUE, true);
    }

    void writeTo(Path copy) throws IOException {
        file(copy).write(HEADER + keys + (needsReview ? " review\n" : " spare\n"));
    }

    private static StateFile file(Path copy) {
        return new StateFile(copy.resolve("REPLACED"));
    }
}
