package io.cairn.server.crash;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.Discarded;
import io.cairn.engine.directory.LostWrites;
import io.cairn.engine.directory.Staging;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.resp.RequestEncoder;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The process that {@link PowerLossIT} records. It takes an engine through the operations that change its files: writes,
 * a flush, WAL retention, rewinds, role changes and a full resync. After each, it prints the number of syncs so far and
 * the {@link #state} that is now promised to be durable.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class PowerLossChild {
    private final Engine engine;
    private final PrintStream out;

    private PowerLossChild(Engine engine, PrintStream out) {
        this.engine = engine;
        this.out = out;
    }

    public static void main(String[] args) throws IOException {
        PrintStream out = System.out;
        System.setOut(System.err); // log messages must not mix with the promises
        new PowerLossChild(CrashedState.open(Path.of(args[0]), Boolean.parseBoolean(args[1])), out).run();
        out.flush();
        Runtime.getRuntime().halt(0);
    }

    /** Describes the data of an engine, and the replaced data in its directory. */
    static String state(Engine engine) throws IOException {
        Contents contents =
                Contents.of(engine.keyspace().store(), engine.keyspace().state());
        DataDirectory data = DataDirectory.unlocked(engine.options().directory());
        List<Long> cutOffBytes = new ArrayList<>();
        for (Path file : LostWrites.files(data)) {
            if (!LostWrites.isTorn(file)) {
                cutOffBytes.add(Files.size(file));
            }
        }
        cutOffBytes.sort(null);
        return "keys=" + contents.values().keySet() + " values="
                + contents.values().hashCode() + " faults="
                + contents.faults() + " diverged="
                + engine.keyspace().divergence().first() + " replica=" + engine.isReplica() + " cut-off=" + cutOffBytes
                + " replaced="
                + data.replaced().size();
    }

    private void run() throws IOException {
        promise();
        set("first", 70_000); // fills a WAL segment
        set("second", 10);
        engine.keepRows();
        wal().floor(engine.offset());
        wal().retain(0, Long.MAX_VALUE);
        assertTrue(wal().start() > 0, "the first write is no longer in the WAL");
        promise();

        follow();
        long applied = engine.offset();
        engine.intake(() -> true).append(ByteBuffer.wrap(RequestEncoder.encode("UNKNOWN")), 0);
        wal().sync();
        assertTrue(engine.rewind(applied, Discarded.MAYBE_ACKNOWLEDGED, () -> true)); // only truncates the WAL
        promise();
        engine.keyspace().divergence().skip(applied, "set", "a command failed");
        promise();
        engine.janitor().tick(); // creates a rollback point
        promote();
        set("common", 10);
        long common = engine.offset();
        set("rolled-back", 10);
        follow();
        assertTrue(engine.rewind(common, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
        promise();

        engine.context().committed().require(1);
        WalIdentity primary = WalIdentity.of("b".repeat(40));
        Staging staging = engine.stage(primary.id(), 500_000);
        staging.sink().string(0, "received".getBytes(US_ASCII), -1, new byte[5000]);
        assertTrue(engine.install(staging, primary, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
        engine.context().committed().require(0);
        promise();

        promote();
        set("last", 10);
    }

    private void set(String key, int bytes) throws IOException {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        new SimpleCommands().run(batch, 0, 0, "SET", key, "v".repeat(bytes));
        batch.commit();
        wal().sync();
        promise();
    }

    private void follow() throws IOException {
        engine.follow();
        promise();
    }

    private void promote() throws IOException {
        engine.promote();
        promise();
    }

    private Wal wal() {
        return Wal.require(engine.wal());
    }

    private void promise() throws IOException {
        out.println(PowerLoss.ownSyncs() + " " + state(engine));
    }
}
