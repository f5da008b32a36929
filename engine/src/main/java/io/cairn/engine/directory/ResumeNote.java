package io.cairn.engine.directory;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The contents of the file LOADING, which names a {@link Staging} generation that can be resumed after a crash.
 *
 * <pre>
 *   LOADING := 'cairn 2 ' generation ' ' kind ' ' progress LF input
 * </pre>
 *
 * <p>Format 1 had no kind. A load wrote it to LOADING and a restore to RESTORING, with the same progress as today.
 *
 * <p><i>Immutable.</i>
 *
 * @param generation the generation's name, or {@link #NO_GENERATION} before it is created
 * @param progress one line, whose meaning depends on the kind
 * @param input identifies the source of the data; a later attempt resumes only if it has the same source
 */
public record ResumeNote(String generation, Kind kind, String progress, String input) {
    static final String FILE = "LOADING";
    static final String FORMAT_1_RESTORE_FILE = "RESTORING";
    static final String NO_GENERATION = "-";

    private static final Pattern FORMAT_2 =
            Pattern.compile("cairn 2 (gen-[0-9]+|-) (load|restore|resync) ([^\n]*)\n(.*)", Pattern.DOTALL);
    private static final Pattern FORMAT_1 = Pattern.compile("cairn 1 (gen-[0-9]+) ([^\n]*)\n(.*)", Pattern.DOTALL);

    /** The operation that fills the generation. */
    public enum Kind {
        LOAD,
        RESTORE,
        RESYNC
    }

    /** Parses LOADING. Returns null if it is corrupt or has a later format. */
    static @Nullable ResumeNote parse(String text) {
        Matcher note = FORMAT_2.matcher(text);
        if (!note.matches()) {
            return parseFormat1(Kind.LOAD, text);
        }
        return new ResumeNote(
                note.group(1), Kind.valueOf(note.group(2).toUpperCase(Locale.ROOT)), note.group(3), note.group(4));
    }

    /** Parses RESTORING. Any content marks an unfinished restore, which restarts if the content is unusable. */
    static ResumeNote parseFormat1Restore(String text) {
        ResumeNote note = parseFormat1(Kind.RESTORE, text);
        return note == null ? new ResumeNote(NO_GENERATION, Kind.RESTORE, "", "") : note;
    }

    private static @Nullable ResumeNote parseFormat1(Kind kind, String text) {
        Matcher note = FORMAT_1.matcher(text);
        return note.matches() ? new ResumeNote(note.group(1), kind, note.group(2), note.group(3)) : null;
    }

    String text() {
        return "cairn 2 " + generation + " " + kind.name().toLowerCase(Locale.ROOT) + " " + progress + "\n" + input;
    }
}
