package io.cairn.platform;

import java.nio.file.NoSuchFileException;
import java.util.EnumMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The errors of the operating system that Cairn tells apart, and the only code that compares their texts.
 *
 * <p>The JDK and RocksDB report most errors only as the text of {@code strerror}, which the C library translates into
 * the language of the process. An embedded server cannot change that language, so on Linux this class learns the texts
 * from {@link ProvokedErrors}. The English text of an error is recognized on every system. An error whose text is
 * unknown is none of these, and callers treat it as an ordinary failure.
 *
 * <p><i>Thread-safe.</i>
 */
public enum SystemError {
    /** ENOENT. */
    NO_SUCH_FILE("No such file or directory"),
    /** EIO, as for an unreadable sector. */
    IO_ERROR("Input/output error"),
    /** EINVAL, as for direct I/O on a file system without it. */
    INVALID_ARGUMENT("Invalid argument"),
    /** ENOSPC. */
    NO_SPACE("No space left on device"),
    /** EDQUOT. It cannot be provoked, so only its English text is recognized. */
    QUOTA_EXCEEDED("Disk quota exceeded");

    /** Null until the texts have been learned. Threads that learn them at the same time get equal results. */
    private static volatile @Nullable Map<SystemError, Pattern> translations;

    private final String english;

    SystemError(String english) {
        this.english = english;
    }

    /** The text of this error in the C locale. */
    public String english() {
        return english;
    }

    /** Whether the message of a failure reports this error. The causes of the failure are not examined. */
    public boolean isReportedBy(Throwable failure) {
        return endIn(String.valueOf(failure.getMessage())) >= 0;
    }

    /** Whether the text of this error is the last part of the message of a failure. */
    public boolean endsMessageOf(Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        return endIn(message) == message.length();
    }

    /** The index after the text of this error in a message, or -1 if the message does not have it. */
    private int endIn(String message) {
        int start = message.lastIndexOf(english);
        if (start >= 0) {
            return start + english.length();
        }
        learnTranslations();
        Map<SystemError, Pattern> known = translations;
        Pattern translation = known == null ? null : known.get(this);
        Matcher found = translation == null ? null : translation.matcher(message);
        return found != null && found.find() ? found.end() : -1;
    }

    /** Whether a failure means that a file or a sector is lost, unlike a lack of file descriptors, for example. */
    public static boolean isDataLoss(Throwable failure) {
        return failure instanceof NoSuchFileException
                || IO_ERROR.isReportedBy(failure)
                || NO_SUCH_FILE.isReportedBy(failure);
    }

    /**
     * Learns the translated texts, unless they are known. That needs a file descriptor, so a server calls this when it
     * starts and does not leave it to the first failure.
     */
    public static void learnTranslations() {
        if (translations == null) {
            Map<SystemError, Pattern> learned = Platform.CURRENT.translatesErrors() ? provoke() : Map.of();
            if (learned != null) {
                translations = learned;
            }
        }
    }

    /** Returns null if no file can be opened, because the first text may then be that of EMFILE. */
    private static @Nullable Map<SystemError, Pattern> provoke() {
        String noSuchFile = ProvokedErrors.noSuchFile();
        String invalidArgument = ProvokedErrors.invalidArgument();
        if (invalidArgument == null) {
            return null;
        }
        Map<SystemError, Pattern> learned = new EnumMap<>(SystemError.class);
        NO_SUCH_FILE.addTo(learned, noSuchFile);
        INVALID_ARGUMENT.addTo(learned, invalidArgument);
        // Security monitors report a process that opens its own memory, so an untranslated one does without that.
        if (!learned.isEmpty()) {
            IO_ERROR.addTo(learned, ProvokedErrors.ioError());
            NO_SPACE.addTo(learned, ProvokedErrors.noSpace());
        }
        return learned;
    }

    /**
     * The pattern matches only a whole phrase, because one translation can be a part of another. If the encoding lacks
     * the script of the language, the text consists of question marks, and could be that of any error.
     */
    private void addTo(Map<SystemError, Pattern> learned, @Nullable String text) {
        if (text != null && text.chars().anyMatch(Character::isLetter) && !text.equals(english)) {
            String forms = Pattern.quote(text) + "|" + Pattern.quote(ProvokedErrors.asDecodedByJni(text));
            learned.put(this, Pattern.compile("(^|: |\\()(" + forms + ")(?! ?\\p{L})"));
        }
    }
}
