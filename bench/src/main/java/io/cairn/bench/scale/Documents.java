package io.cairn.bench.scale;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.recovery.JsonValues;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.StringJoiner;

/**
 * Measures JSON.SET and JSON.GET on uniformly chosen documents of about 1 KB.
 *
 * <p><i>Confined to the calling thread.</i>
 */
record Documents(Testbed testbed, SlowDisk disk, Node.Clients clients, Names keys) {
    private static final long MEGABYTES = 256;
    private static final int RECORDS = 7;

    /** The texts are generated in advance, so that the client needs little CPU time. Equal ones are rarely adjacent. */
    private static final int TEXTS = 1 << 14;

    private static final byte[] ROOT = ascii("$");
    private static final byte[] PATH = ascii("$.users[3].logins");

    void run() throws IOException, InterruptedException {
        byte[][] texts = texts();
        testbed.run(keys.count() + " documents", null, product -> {
            try (Node node = testbed.startEmpty(product, testbed.megabytes(MEGABYTES), disk)) {
                Traffic.Generator load =
                        (n, random) -> Traffic.command("JSON.SET", keys.at(n), ROOT, texts[random.nextInt(TEXTS)]);
                testbed.print("load", node.complete(clients, keys.count(), load));
                measure(node, "GET root", (n, random) -> Traffic.command("JSON.GET", keys.any(random), ROOT));
                measure(node, "GET path", (n, random) -> Traffic.command("JSON.GET", keys.any(random), PATH));
                measure(
                        node,
                        "SET path",
                        (n, random) -> Traffic.command("JSON.SET", keys.any(random), PATH, ascii(Long.toString(n))));
                measure(
                        node,
                        "SET root",
                        (n, random) ->
                                Traffic.command("JSON.SET", keys.any(random), ROOT, texts[random.nextInt(TEXTS)]));
            }
        });
    }

    private void measure(Node node, String name, Traffic.Generator commands) throws IOException {
        testbed.warmUp(node, clients, commands);
        testbed.print(name, node.measure(clients, testbed.options().seconds, commands));
    }

    private static byte[][] texts() {
        SplittableRandom random = new SplittableRandom(1);
        byte[][] texts = new byte[TEXTS][];
        for (int text = 0; text < TEXTS; text++) {
            StringJoiner records = new StringJoiner(",", "{\"users\":[", "]}");
            for (int i = 0; i < RECORDS; i++) {
                records.add(JsonValues.document(random.nextInt(100_000_000), random));
            }
            texts[text] = ascii(records.toString());
        }
        return texts;
    }
}
