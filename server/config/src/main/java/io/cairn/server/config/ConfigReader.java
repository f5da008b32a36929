package io.cairn.server.config;

import io.cairn.engine.resp.ArgumentSplitter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * Splits a file, the files that it includes, standard input and the command line into lines of redis.conf syntax.
 *
 * <pre>
 *   file  := line*
 *   line  := blank* ( '#' any* | name word* | 'include' pattern )? LF       words quoted as in {@link ArgumentSplitter}
 *   args  := path? '-'? ( '--name' word* )* '-'?       '--name word' may be one argument
 * </pre>
 *
 * <p>The file is read first, then standard input if there is a {@code -}, then the options in order. A file may have a
 * byte order mark, be in UTF-16, and use any line endings and letter case. A value in another encoding is rejected,
 * because its meaning is ambiguous.
 *
 * <p>The launcher runs this class before every start. It therefore loads neither the declarations of the directives nor
 * the logging library, and uses no lambdas, whose first use takes longer than reading a file.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class ConfigReader {
    /** Receives the lines in order. Reading continues after an error, unless the listener throws. */
    public interface Listener {
        /** Receives a well-formed line other than a comment or an {@code include}. */
        void line(ConfigLine line);

        /** Receives an error. {@code line} is null if the main file or standard input cannot be read. */
        void error(@Nullable ConfigLine line, String reason);
    }

    private static final String COMMAND_LINE = "the command line";
    private static final String STANDARD_INPUT = "standard input";
    private static final int MAX_INCLUDES = 16;

    private final PipedFiles files;
    private final Listener listener;
    private final List<Path> open = new ArrayList<>(); // the file being read and those that include it
    private String dir;
    private boolean isCircular; // ends all includes, because a circle of patterns grows exponentially

    /** Creates a reader. {@code dir} is the value of that directive until a line changes it. */
    public ConfigReader(PipedFiles files, String dir, Listener listener) {
        this.files = files;
        this.dir = dir;
        this.listener = listener;
    }

    /** Reads the arguments of a server, and returns the file that the first one names, if any. */
    public @Nullable Path read(List<String> args) {
        Path file = null;
        int from = 0;
        int to = args.size();
        if (to > 0 && !args.get(0).startsWith("-")) {
            from = 1;
            try {
                file = Path.of(args.get(0)).toAbsolutePath().normalize();
                file(null, file);
            } catch (InvalidPathException e) {
                listener.error(null, "can't open config file '" + args.get(0) + "': " + e.getReason());
            }
        }
        boolean isFirst = from < to && args.get(from).equals("-");
        boolean isLast = !isFirst && from < to && args.get(to - 1).equals("-");
        if (isFirst || isLast) {
            try {
                lines(Path.of(STANDARD_INPUT), files.readStandardInput());
            } catch (IOException e) {
                listener.error(null, "can't read standard input: " + ConfigText.reason(e));
            }
        }
        options(args.subList(isFirst ? from + 1 : from, isLast ? to - 1 : to));
        return file;
    }

    /** Reads a file as if it had the given content. */
    void read(Path file, byte[] content) {
        open.add(file);
        lines(file, content);
        open.remove(file);
    }

    /**
     * Reads each option as a configuration line. The argument after a bare name is its value, even if it starts with
     * {@code --}. Only {@code save} can be given without a value.
     */
    private void options(List<String> args) {
        int at = 0;
        while (at < args.size()) {
            String option = args.get(at++);
            List<String> words = option.startsWith("--") ? split(option.substring(2)) : null;
            if (words == null || words.isEmpty()) {
                listener.error(new ConfigLine(COMMAND_LINE, 0, option, List.of()), "An option must start with --");
                continue;
            }
            boolean needsValue = words.size() == 1 && !words.get(0).equalsIgnoreCase("save");
            int begin = at;
            while (at < args.size()
                    && ((needsValue && at == begin) || !args.get(at).startsWith("--"))) {
                words.add(args.get(at++));
            }
            String text = String.join(" ", args.subList(begin - 1, at));
            line(new ConfigLine(COMMAND_LINE, 0, text, words), Path.of(""));
        }
    }

    private void file(@Nullable ConfigLine include, Path path) {
        if (isCircular) {
            return;
        }
        if (open.size() > MAX_INCLUDES || open.contains(path)) {
            isCircular = true;
            listener.error(include, "includes nested too deep at '" + path + "': a file must not include itself");
            return;
        }
        open.add(path);
        try {
            lines(path, files.read(path));
        } catch (IOException e) {
            listener.error(
                    include,
                    "can't open config file '" + path + "': " + ConfigText.reason(e) + "; the user "
                            + System.getProperty("user.name") + " must be able to read it");
        }
        open.remove(path);
    }

    private void lines(Path path, byte[] content) {
        String source = path.toString();
        Path beside = path.resolveSibling(".");
        int number = 0;
        for (byte[] bytes : ConfigText.lines(content)) {
            number++;
            String text = ConfigText.decode(bytes);
            if (text == null) {
                listener.error(
                        new ConfigLine(source, number, new String(bytes, StandardCharsets.ISO_8859_1), List.of()),
                        "The line is not in UTF-8: save the file as UTF-8");
                continue;
            }
            List<String> words = text.isEmpty() ? List.of() : split(text);
            ConfigLine line = new ConfigLine(source, number, text, words == null ? List.of() : words);
            if (words == null) {
                listener.error(line, "Unbalanced quotes in configuration line");
            } else if (hasTypographicQuotes(line)) {
                listener.error(line, "Typographic quotes: use \" or '");
            } else if (!words.isEmpty()) {
                line(line, beside);
            }
        }
    }

    private static boolean hasTypographicQuotes(ConfigLine line) {
        for (String word : line.words()) {
            if (ConfigText.hasTypographicQuote(word)) {
                return !ConfigText.hasQuotes(line.text());
            }
        }
        return false;
    }

    private void line(ConfigLine line, Path beside) {
        boolean hasOneValue = line.words().size() == 2;
        if (hasOneValue && line.is("include")) {
            include(line, beside);
            return;
        }
        if (hasOneValue && line.is("dir")) {
            dir = line.words().get(1);
        }
        listener.line(line);
    }

    /**
     * Reads the files that match a pattern, sorted by name. A file that is named without wildcards must exist. A path
     * is resolved relative to the including file first, and then as in Redis: relative to the current value of
     * {@code dir}.
     */
    private void include(ConfigLine line, Path beside) {
        String pattern = line.words().get(1);
        List<Path> found;
        try {
            Path nearby = beside.resolve(pattern).toAbsolutePath().normalize();
            found = matching(nearby);
            if (found.isEmpty()) {
                found = matching(Path.of(dir).resolve(pattern).toAbsolutePath().normalize());
            }
            if (found.isEmpty() && !isPattern(pattern)) {
                found = List.of(nearby); // reading it reports the error
            }
        } catch (IOException e) {
            listener.error(line, "can't read directory of '" + pattern + "': " + ConfigText.reason(e));
            return;
        } catch (InvalidPathException | PatternSyntaxException e) {
            listener.error(line, "Not a valid file name or pattern");
            return;
        }
        for (Path file : found) {
            file(line, file);
        }
    }

    private static boolean isPattern(String name) {
        return name.contains("*") || name.contains("?") || name.contains("[");
    }

    private static List<Path> matching(Path path) throws IOException {
        Path directory = path.getParent();
        String name = String.valueOf(path.getFileName());
        if (Files.exists(path)) {
            return List.of(path);
        }
        if (directory == null || !isPattern(name) || !Files.exists(directory)) {
            return List.of();
        }
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> matching = Files.newDirectoryStream(directory, name)) {
            for (Path file : matching) {
                found.add(file);
            }
        }
        Collections.sort(found);
        return found;
    }

    /** Splits a line into words; null if its quotes are unbalanced. */
    static @Nullable List<String> split(String line) {
        byte[] bytes = line.getBytes(StandardCharsets.UTF_8);
        List<byte[]> words = ArgumentSplitter.split(bytes, 0, bytes.length);
        if (words == null) {
            return null;
        }
        List<String> texts = new ArrayList<>();
        for (byte[] word : words) {
            texts.add(new String(word, StandardCharsets.UTF_8));
        }
        return texts;
    }
}
