package io.cairn.server.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.LiveDirectory;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;

/**
 * Applies random commands to a document in rows and to a {@link Tree}. Each phase runs on a server that has recovered
 * the previous one's directory, with a replica that starts with a full resync and so has another layout.
 */
class JsonModelIT {
    private static final int STEPS = Tier.choose(80, 250);

    @TempDir
    private Path path;

    private Random random;
    private RespClient client;
    private Tree root = new Tree('[');

    @Seeded(runs = 1, longRuns = 40)
    void equalsAPlainTree(long seed) throws IOException {
        random = new Random(seed);
        for (int phase = 0; phase < 3; phase++) {
            Path data = path.resolve("phase-" + phase);
            try (RunningServer primary = RunningServer.start("--dir", data.toString(), "--appendfsync", "always");
                    RunningServer replica = RunningServer.start("--engine", phase == 1 ? "memory" : "rocksdb");
                    RespClient writer = new RespClient(primary.port());
                    RespClient copy = new RespClient(replica.port())) {
                client = writer;
                if (phase == 0) {
                    create();
                }
                assertHolds(client, "k");
                copy.succeed("REPLICAOF", "127.0.0.1", primary.port());
                Await.awaitInSync(client, copy);
                for (int step = 0; step < STEPS; step++) {
                    change();
                    if (step == STEPS / 2) {
                        client.succeed("SAVE");
                    }
                }
                if (phase == 2) {
                    shrink();
                }
                client.succeed("RESTORE", "restored", 0, client.succeed("DUMP", "k"), "REPLACE");
                assertHolds(client, "k");
                assertHolds(client, "restored");
                Await.awaitInSync(client, copy);
                assertHolds(copy, "k");
                LiveDirectory.copy(data, path.resolve("phase-" + (phase + 1)));
                assertHealthy(replica, copy, replica.directory());
                assertHealthy(primary, client, data);
            }
        }
    }

    /** The first array and the first object are long enough for two levels of branches. */
    private void create() throws IOException {
        for (char kind : new char[] {'[', '{'}) {
            Tree wide = new Tree(kind);
            for (int i = 0; i < 2000; i++) {
                wide.add(Tree.name(random), Tree.random(random, random.nextInt(700)));
            }
            root.add("", wide);
        }
        for (int bytes : new int[] {0, 3000, 30_000, 100_000}) {
            root.add("", Tree.random(random, bytes));
        }
        client.succeed("JSON.SET", "k", "$", root.toString());
    }

    /** Removes nearly everything, so that the trees collapse and the document is packed again. */
    private void shrink() throws IOException {
        for (int position = 0; position < root.children.size(); position++) {
            Tree child = root.children.get(position);
            while (child.children.size() > 1) {
                removeSome(child, "$[" + position + "]", Math.min(200, child.children.size() - 1));
            }
            assertHolds(client, "k");
            root.children.set(position, new Tree('0'));
            client.succeed("JSON.SET", "k", "$[" + position + "]", "0");
        }
    }

    private void change() throws IOException {
        Tree parent = root;
        int position = random.nextInt(random.nextBoolean() ? 2 : root.children.size());
        String at = "$" + root.step(position);
        Tree value = root.children.get(position);
        while (!value.children.isEmpty() && random.nextInt(3) > 0) {
            parent = value;
            position = random.nextInt(parent.children.size());
            at += parent.step(position);
            value = parent.children.get(position);
        }
        if (parent != root) {
            assertEquals("[" + value + "]", text(client.succeed("JSON.GET", "k", at)), at);
        }
        int choice = random.nextInt(10);
        if (choice == 0 && parent != root) {
            parent.children.set(position, newValue());
            client.succeed("JSON.SET", "k", at, parent.children.get(position).toString());
        } else if (value.kind == '0') {
            value.number += choice;
            assertEquals("[" + value + "]", client.text("JSON.NUMINCRBY", "k", at, choice));
        } else if (value.kind == '"') {
            String suffix = "s\\n".repeat(size() / 3);
            value.characters.append(suffix);
            client.succeed("JSON.STRAPPEND", "k", at, '"' + suffix + '"');
        } else {
            change(value, at, choice, parent == root);
            String length = value.kind == '[' ? "JSON.ARRLEN" : "JSON.OBJLEN";
            assertEquals(List.of((long) value.children.size()), client.list(length, "k", at));
        }
    }

    private void change(Tree container, String at, int choice, boolean isKept) throws IOException {
        int size = container.children.size();
        int count = 1 + random.nextInt(random.nextInt(4) == 0 ? 200 : 3);
        if (choice == 1 && !isKept) {
            container.children.clear();
            container.names.clear();
            client.succeed("JSON.CLEAR", "k", at);
        } else if (choice < 5 && size > 0) {
            removeSome(container, at, Math.min(count, size));
        } else if (container.kind == '{') {
            List<Object> command = new ArrayList<>(List.of("JSON.MSET"));
            for (int i = 0; i < count; i++) {
                container.add(Tree.name(random), newValue());
                command.addAll(List.of(
                        "k",
                        at + container.step(size + i),
                        container.children.get(size + i).toString()));
            }
            client.succeed(command.toArray());
        } else if (choice == 5 && size > 0) {
            int first = random.nextInt(size / 8 + 1);
            int last = size - 1 - random.nextInt(size / 8 + 1);
            container.children.subList(last + 1, size).clear();
            container.children.subList(0, first).clear();
            client.succeed("JSON.ARRTRIM", "k", at, first, last);
        } else {
            int first = random.nextBoolean() ? size : random.nextInt(size + 1);
            List<Object> command = new ArrayList<>(List.of("JSON.ARRINSERT", "k", at, first));
            for (int i = 0; i < count; i++) {
                container.children.add(first + i, newValue());
                command.add(container.children.get(first + i).toString());
            }
            client.succeed(command.toArray());
        }
    }

    /** Removes a run of items with one command, from the last to the first as the server does. */
    private void removeSome(Tree container, String at, int count) throws IOException {
        int first = random.nextInt(container.children.size() - count + 1);
        if (container.kind == '[' && count == 1) {
            Object popped = client.list("JSON.ARRPOP", "k", at, first).get(0);
            assertEquals(container.remove(first).toString(), text(popped));
            return;
        }
        String step = container.kind == '['
                ? "[" + first + ":" + (first + count) + "]"
                : "['" + String.join("','", container.names.subList(first, first + count)) + "']";
        assertEquals((long) count, client.succeed("JSON.DEL", "k", at + step));
        for (int position = first + count - 1; position >= first; position--) {
            container.remove(position);
        }
    }

    private int size() {
        return random.nextInt(random.nextInt(25) == 0 ? 20_000 : random.nextBoolean() ? 500 : 20);
    }

    private Tree newValue() {
        return Tree.random(random, size());
    }

    private static String text(Object reply) {
        return new String((byte[]) reply, StandardCharsets.ISO_8859_1);
    }

    private void assertHolds(RespClient server, String key) throws IOException {
        String expected = root.toString();
        assertTrue(expected.equals(text(server.succeed("JSON.GET", key))), key + " differs from the tree");
        assertEquals((long) expected.length(), server.succeed("JSON.DEBUG", "MEMORY", key));
    }

    /** The check also warns of rows that no value uses. */
    private static void assertHealthy(RunningServer server, RespClient client, Path data) throws IOException {
        client.succeed("SAVE");
        server.end();
        String report = CommandRun.of("check", data).exited(0).out();
        assertTrue(report.contains("is healthy: errors=0 warnings=0 keys=2 "), report);
    }
}
