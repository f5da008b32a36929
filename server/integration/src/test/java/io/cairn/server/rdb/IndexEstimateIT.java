package io.cairn.server.rdb;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Compares the estimates of {@code cairn rdb report} with real search indexes. */
final class IndexEstimateIT {
    private static final int KEYS = 3000;
    private static final int DIMENSIONS = 128;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final Random random = new Random(1);

    /** Returns words with a Zipf distribution. */
    private String words(int count) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < count; i++) {
            text.append(Integer.toUnsignedString(((int) Math.pow(5000, random.nextDouble())) * 0x9E3779B9, 36))
                    .append(' ');
        }
        return text.toString();
    }

    private byte[] vector() {
        ByteBuffer vector = ByteBuffer.allocate(Float.BYTES * DIMENSIONS).order(ByteOrder.LITTLE_ENDIAN);
        while (vector.hasRemaining()) {
            vector.putFloat(random.nextFloat());
        }
        return vector.array();
    }

    @Test
    @Tag("full")
    void isCloseToTheSizeOfTheFiles() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).start();
        try (RespClient client = node.connect()) {
            for (int i = 0; i < KEYS; i++) {
                client.succeed(
                        "HSET",
                        "order:" + i,
                        "text",
                        words(40),
                        "tag",
                        words(1),
                        "price",
                        random.nextDouble(),
                        "v",
                        vector());
            }
            for (String index : List.of(
                    "texts SCHEMA text TEXT",
                    "values SCHEMA tag TAG price NUMERIC",
                    "vectors SCHEMA v VECTOR HNSW 8 TYPE FLOAT32 DISTANCE_METRIC L2 EF_CONSTRUCTION 32 DIM "
                            + DIMENSIONS)) {
                client.succeed((Object[]) ("FT.CREATE " + index).split(" "));
                node.awaitReply("[" + KEYS + "]", "FT.SEARCH", index.split(" ")[0], "*", "LIMIT", 0, 0);
            }
        }
        node.stop();
        JsonArray indexes = CommandRun.of("rdb", "report", "--json", node.directory())
                .exited(0)
                .json()
                .getAsJsonArray("indexes");
        assertEquals(3, indexes.size());
        node.start();
        for (JsonElement each : indexes) {
            String name = each.getAsJsonObject().get("name").getAsString();
            node.awaitReply("[" + KEYS + "]", "FT.SEARCH", name, "*", "LIMIT", 0, 0);
            double megabytes =
                    Double.parseDouble(node.text("FT.INFO", name).replaceAll("(?s).*disk_sz_mb, ([^,\\]]*).*", "$1"));
            double ratio = each.getAsJsonObject().get("bytes").getAsDouble() / (megabytes * (1 << 20));
            System.out.println("estimate / size of " + name + ": " + ratio);
            assertEquals(1, ratio, 0.35, name);
        }
    }
}
