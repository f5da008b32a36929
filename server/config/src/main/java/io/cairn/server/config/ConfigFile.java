package io.cairn.server.config;

import io.cairn.engine.resp.ArgumentSplitter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the lines of a {@link ConfigReader} to a configuration, and writes changed values back.
 *
 * <p>The last value wins, except that save points accumulate. A rewrite replaces the file atomically.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class ConfigFile {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigFile.class);
    private static final int MAX_SHOWN_LENGTH = 300;
    static final String GROUP_ACKS = "1"; // the default of min-replicas-to-ack in a group
    private static final String REDACTED = "(redacted)";
    private static final Pattern NAME = Pattern.compile("[\\w-]+(?=[\\s=:]|$)");

    private final Configuration into;
    private final Set<Directive> seen = new HashSet<>();

    private ConfigFile(Configuration into) {
        this.into = into;
    }

    /**
     * Loads a configuration from the command line arguments, the first of which may be a file.
     *
     * @throws ConfigException with a one-line message that gives the location, the cause and the remedy
     */
    public static void load(Configuration into, String... args) {
        load(into, List.of(args), line -> {}, ConfigFile::refuse);
    }

    private static void refuse(@Nullable ConfigLine line, String reason) {
        throw new ConfigException(line == null ? reason : line.where() + ", " + reason);
    }

    /**
     * Loads the valid lines of a configuration.
     *
     * @param accepted receives each line that has been applied
     * @param rejected receives each invalid line, or null if there is none to blame, and a reason without passwords
     */
    public static void load(
            Configuration into,
            List<String> args,
            Consumer<ConfigLine> accepted,
            BiConsumer<@Nullable ConfigLine, String> rejected) {
        PipedFiles files = new PipedFiles();
        load(into, files, args, accepted, rejected);
        files.consumed();
        into.files(files);
        into.loader(again -> load(again, files, args, line -> {}, ConfigFile::refuse));
    }

    private static void load(
            Configuration into,
            PipedFiles files,
            List<String> args,
            Consumer<ConfigLine> accepted,
            BiConsumer<@Nullable ConfigLine, String> rejected) {
        ConfigFile file = new ConfigFile(into);
        Path path = new ConfigReader(files, into.text(Directives.DIR), file.listener(accepted, rejected)).read(args);
        if (path != null) {
            into.file(path);
        }
        file.applyImpliedDefaults();
    }

    private ConfigReader.Listener listener(
            Consumer<ConfigLine> accepted, BiConsumer<@Nullable ConfigLine, String> rejected) {
        return new ConfigReader.Listener() {
            @Override
            public void line(ConfigLine line) {
                try {
                    apply(line);
                    accepted.accept(line);
                } catch (ConfigException e) {
                    error(line, String.valueOf(e.getMessage()));
                }
            }

            @Override
            public void error(@Nullable ConfigLine line, String reason) {
                rejected.accept(line, line == null ? reason : explained(line.text(), reason));
            }
        };
    }

    private void applyImpliedDefaults() {
        if (into.isYes(GroupDirectives.ENABLED) && !seen.contains(Directives.MIN_REPLICAS_TO_ACK)) {
            into.note(Directives.MIN_REPLICAS_TO_ACK, GROUP_ACKS);
        }
    }

    /**
     * Loads lines that are already split into words. They cannot include files.
     *
     * @throws ConfigException with a one-line message that gives the line and the cause
     */
    public static void loadLines(Configuration into, List<ConfigLine> lines) {
        into.loader(again -> loadLines(again, lines));
        ConfigFile file = new ConfigFile(into);
        for (ConfigLine line : lines) {
            try {
                file.apply(line);
            } catch (ConfigException e) {
                throw new ConfigException(file.explained(line.text(), String.valueOf(e.getMessage())));
            }
        }
        file.applyImpliedDefaults();
    }

    /** Applies a line that sets a directive, or one of the few special lines such as {@code user}. */
    private void apply(ConfigLine line) {
        List<String> words = line.words();
        switch (words.get(0).toLowerCase(Locale.ROOT)) {
            case "rename-command" -> {
                if (words.size() != 3) {
                    throw new ConfigException("wrong number of arguments");
                }
                into.rename(words.get(1), words.get(2));
            }
            case "user" -> {
                if (words.size() < 2) {
                    throw new ConfigException("Bad directive or wrong number of arguments");
                }
                List<String> texts = texts(words, line.text());
                into.add(new UserLine(texts.get(1), texts.subList(2, texts.size()), line.where()));
            }
            case "sentinel" ->
                throw new ConfigException("Cairn cannot run as a Sentinel: start redis-sentinel with this file");
            case "loadmodule", "loadmodule-ex" ->
                into.warn("modules cannot be loaded, so only the built-in types are available: "
                        + String.join(" ", words.subList(0, Math.min(2, words.size())))); // arguments may be passwords
            default -> directive(line);
        }
    }

    /** The arguments as byte strings. If decoding has lost bytes, they are recovered from the line. */
    private static List<String> texts(List<String> words, String line) {
        boolean isWhole = words.stream().noneMatch(word -> word.indexOf('\uFFFD') >= 0);
        byte[] bytes = line.getBytes(StandardCharsets.UTF_8);
        List<byte[]> split = isWhole ? null : ArgumentSplitter.split(bytes, 0, bytes.length);
        return split == null
                ? words.stream()
                        .map(word -> new String(word.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1))
                        .toList()
                : split.stream()
                        .map(word -> new String(word, StandardCharsets.ISO_8859_1))
                        .toList();
    }

    private void directive(ConfigLine line) {
        List<String> words = line.words();
        Directive directive = into.find(words.get(0));
        if (directive == null) {
            throw new ConfigException("Neither Cairn nor Redis has this directive: remove the line,"
                    + " or check that this is the right configuration file");
        }
        if (words.size() < 2 && directive.kind() != Directive.Kind.SAVE_POINTS) {
            throw new ConfigException("A value is missing after the name");
        }
        into.load(directive, words.subList(1, words.size()), seen.add(directive));
        into.origin(directive, line);
    }

    /**
     * The part of a faulty line that cannot be a password: its name, and the first value of a directive that is not
     * secret. Any other word may belong to a secret directive that is misspelled, or lacks its line break or dashes.
     */
    private String withoutSecrets(String line) {
        Matcher start = NAME.matcher(line);
        if (!start.lookingAt()) {
            return REDACTED;
        }
        String name = start.group();
        String rest = line.substring(name.length()).strip();
        Directive directive = into.find(name.replaceFirst("^--", ""));
        if (rest.isEmpty()) { // a word on a line of its own may be a password that an editor has wrapped
            return directive != null || name.startsWith("--") ? name : REDACTED;
        }
        String value = rest.split("\\s", 2)[0];
        boolean isPublic = directive == null ? name.equalsIgnoreCase("include") : !directive.secret();
        if (!isPublic || value.contains("@")) {
            return name + " " + REDACTED;
        }
        return value.equals(rest)
                ? line
                : line.substring(0, line.indexOf(value, name.length()) + value.length()) + " ...";
    }

    /** The reason for an error, preceded by the start of the line. */
    private String explained(String line, String reason) {
        String name = line.split("\\s", 2)[0];
        String shown = withoutSecrets(line);
        // A user's password hashes start with #.
        boolean hasComment = line.matches(".*\\s#.*") && !name.equalsIgnoreCase("user");
        String hint = hasComment ? " (a comment needs a line of its own)" : "";
        String cut = shown.length() > MAX_SHOWN_LENGTH ? shown.substring(0, MAX_SHOWN_LENGTH) + "..." : shown;
        return "'" + cut + "': " + reason + hint;
    }

    /**
     * Writes the current values to the file that the configuration was read from; see {@link ConfigRewrite}.
     *
     * @throws ConfigException with the reason, if that fails
     */
    public static void rewrite(Configuration configuration) {
        Path path = configuration.file();
        if (path == null) {
            throw new ConfigException("The server is running without a config file");
        }
        try {
            List<String> old = Files.exists(path) ? ConfigText.texts(Files.readAllBytes(path)) : List.of();
            ConfigRewrite rewrite = rewriteOf(configuration, old);
            List<String> lines = rewrite.lines();
            if (!rewrite.needsPrivateFile(lines, PrivateFile.isPublic(path))) {
                PrivateFile.replace(path, bytes(lines));
            } else if (PrivateFile.replaceForOwner(path, bytes(lines))) {
                LOG.warn("only its owner can read the configuration now, because it has a new secret file={}", path);
            }
        } catch (IOException e) {
            LOG.warn(
                    "could not rewrite the configuration; the file and its directory must be writable file={} reason={}",
                    path,
                    e.toString());
            throw new ConfigException("Rewriting config file: " + ConfigText.reason(e));
        }
    }

    static List<String> rewritten(Configuration configuration, List<String> old) {
        return rewriteOf(configuration, old).lines();
    }

    private static ConfigRewrite rewriteOf(Configuration configuration, List<String> old) {
        return new ConfigRewrite(configuration, old, lines -> readBack(configuration, lines));
    }

    private static byte[] bytes(List<String> lines) {
        return (String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    /**
     * What the file of a configuration would set if it had these lines, without the command line. Invalid lines are
     * skipped: those of the operator are kept for the next start to report, and a generated one shows as a wrong value.
     */
    private static Configuration readBack(Configuration running, List<String> lines) {
        Configuration read = new Configuration();
        ConfigFile file = new ConfigFile(read);
        Path path = Objects.requireNonNullElse(running.file(), Path.of("cairn.conf"));
        read.file(path);
        running.withFiles(files -> new ConfigReader(
                        files, read.text(Directives.DIR), file.listener(line -> {}, (line, reason) -> {}))
                .read(path, bytes(lines)));
        file.applyImpliedDefaults();
        return read;
    }
}
