package io.cairn.testing.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The commands that one section of {@code group-procedures.md} prints. A test selects each by its first words, and
 * {@link #requireAllRun} fails if it has left one out.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class PrintedProcedure {
    /** The page mentions {@code cairn join} only as a running service. */
    private static final Pattern COMMAND = Pattern.compile("`((?:cairn(?! join)|[A-Z]{3,})(?: [^`]+)?)`");

    private final List<String> commands;
    private final Set<String> unused;
    private final Map<String, String> placeholders = new HashMap<>();

    public PrintedProcedure(String heading) throws IOException {
        String text = Objects.requireNonNull(sections().get(heading), heading);
        commands = COMMAND.matcher(text).results().map(found -> found.group(1)).toList();
        unused = new HashSet<>(commands);
    }

    /** The text under each heading. */
    public static Map<String, String> sections() throws IOException {
        String page = Files.readString(Path.of(System.getProperty("cairn.root"), "docs/operate/group-procedures.md"));
        return Stream.of(page.split("\n##+ ", -1))
                .skip(1)
                .map(section -> section.split("\n", 2))
                .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1]));
    }

    /** Sets the value of a placeholder. */
    public PrintedProcedure with(String placeholder, Object value) {
        placeholders.put(placeholder, value.toString());
        placeholders.put(">" + placeholder, ">" + value);
        return this;
    }

    /** The words of the first command that starts with a text, without {@code cairn}, and followed by further ones. */
    public Object[] command(String start, Object... more) {
        String command = commands.stream()
                .filter(each -> each.startsWith(start))
                .findFirst()
                .orElseThrow(() -> new AssertionError(start + " is not among " + commands));
        unused.remove(command);
        Stream<String> words = Stream.of(command.replaceFirst("^cairn ", "").split(" ", -1))
                .map(word -> placeholders.getOrDefault(word, word));
        return Stream.concat(words, Stream.of(more)).toArray();
    }

    /** The steps of the section "By hand" that apply to a user, each with the commands that save it. */
    public List<List<Object[]>> passwordSteps(LoginSetup setup, String user, String password) {
        with("USER", user).with("NEW", password);
        List<Object[]> steps = new ArrayList<>();
        steps.add(command("ACL SETUSER USER >"));
        if (user.equals(setup.replicationUser())) {
            steps.add(command("CONFIG SET masterauth"));
        }
        steps.add(command(user.equals("default") ? "CONFIG SET requirepass" : "ACL SETUSER USER resetpass"));
        return steps.stream()
                .map(step -> setup.hasAclFile()
                        ? List.of(step, command("ACL SAVE"), command("CONFIG REWRITE"))
                        : List.of(step, command("CONFIG REWRITE")))
                .toList();
    }

    public void requireAllRun() {
        assertEquals(Set.of(), unused, "the commands that were not run");
    }
}
