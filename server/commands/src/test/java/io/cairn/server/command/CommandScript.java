package io.cairn.server.command;

import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.server.differential.Node;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * The fixture for tests of single commands: an empty node with a stopped clock, and commands written as lines of text.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public abstract class CommandScript {
    /** Where the clock stands at first, Unix milliseconds. */
    public static final long START = 1_700_000_000_000L;

    /** The error for a key of another type. */
    public static final String WRONG_TYPE = "-WRONGTYPE Operation against a key holding the wrong kind of value";

    /** For files of the test. */
    @TempDir
    protected Path directory;

    /** The node. */
    protected Node node;

    private final AtomicLong nowMillis = new AtomicLong(START);

    @BeforeEach
    void open() throws IOException {
        node = openNode(Files.createDirectory(directory.resolve("node")), nowMillis::get);
    }

    /** Opens the node of a test. Another module overrides it to add its commands, or to use a complete engine. */
    protected Node openNode(Path data, LongSupplier wallMillis) throws IOException {
        return new Node(new MemoryRowStore(), data, wallMillis, new Random(1));
    }

    @AfterEach
    void close() {
        node.close();
    }

    /** Lets time pass. */
    protected void sleep(long millis) {
        node.commit();
        nowMillis.addAndGet(millis);
    }

    /** Runs a line; words are separated by one blank, {@code ""} is the empty word. */
    protected Object call(String line) {
        String[] words = line.split(" ");
        for (int i = 0; i < words.length; i++) {
            words[i] = words[i].equals("\"\"") ? "" : words[i];
        }
        return node.call(words);
    }

    /** Runs a line and gives what was logged for it as lines, without SELECT. */
    protected List<String> effects(String line) {
        long before = node.position();
        call(line);
        List<String> effects = new ArrayList<>();
        for (byte[][] effect : node.effects(before)) {
            List<String> words = new ArrayList<>();
            for (byte[] word : effect) {
                words.add(new String(word, StandardCharsets.ISO_8859_1));
            }
            if (!words.get(0).equals("SELECT")) {
                effects.add(String.join(" ", words));
            }
        }
        return effects;
    }
}
