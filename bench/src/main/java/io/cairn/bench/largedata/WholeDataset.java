package io.cairn.bench.largedata;

import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.load.KeyScan;
import io.cairn.bench.process.Contender;
import io.cairn.bench.process.Usage;
import io.cairn.bench.report.ProgressOutput;
import io.cairn.bench.report.ResultTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/**
 * The measurements that visit every key once: loading and SCAN.
 *
 * <p><i>Confined to the calling thread.</i>
 *
 * @param size the value size in bytes
 */
record WholeDataset(Turns turns, ProgressOutput progress, long keys, int size) {
    /** The number of turns that each server gets while it is loaded. */
    private static final int LOAD_TURNS = 8;

    /** Loads the given servers in turns. */
    ResultTable load(List<Contender> contenders) throws IOException, InterruptedException {
        KeyLoader loader = new KeyLoader(size, 1);
        long[] nanos = new long[contenders.size()];
        List<Usage> used = new ArrayList<>(Collections.nCopies(contenders.size(), Usage.NONE));
        for (int turn = 0; turn < LOAD_TURNS; turn++) {
            for (int i = 0; i < contenders.size(); i++) {
                Contender contender = contenders.get(i);
                progress.status("loading " + contender.name() + ": " + 100 * turn / LOAD_TURNS + " %");
                turns.giveTo(contender);
                Usage before = Usage.of(contender);
                long started = System.nanoTime();
                loader.load(
                        contender.host(), contender.port(), keys * turn / LOAD_TURNS, keys * (turn + 1) / LOAD_TURNS);
                nanos[i] += System.nanoTime() - started;
                used.set(i, used.get(i).plus(Usage.of(contender).since(before)));
            }
        }
        ResultTable table =
                new ResultTable("Loading", "server", "keys/s", "CPU µs", "MB on disk", "space amplification");
        for (int i = 0; i < contenders.size(); i++) {
            String name = contenders.get(i).name();
            String perSecond = String.format(Locale.ROOT, "%,.0f", keys * 1e9 / nanos[i]);
            long disk = Usage.diskBytes(contenders.get(i));
            table.row(
                    name,
                    perSecond,
                    used.get(i).cpuPer(keys),
                    Usage.megabytes(disk),
                    disk < 0 ? "?" : String.format(Locale.ROOT, "%.2f", (double) disk / (keys * (size + 16L))));
            progress.line("loaded " + name + ": " + perSecond + " keys/s");
        }
        return table;
    }

    /** Iterates over all keys of each server. */
    ResultTable scan() throws IOException, InterruptedException {
        ResultTable table = new ResultTable(
                "SCAN of all keys", "server", "keys", "seconds", "CPU µs", "MB read", "MB read from disk");
        for (Contender contender : turns.contenders()) {
            progress.status("scanning " + contender.name());
            turns.giveTo(contender);
            Usage before = Usage.of(contender);
            long started = System.nanoTime();
            long found = KeyScan.count(contender, "*");
            double seconds = (System.nanoTime() - started) / 1e9;
            Usage used = Usage.of(contender).since(before);
            table.row(
                    contender.name(),
                    String.format(Locale.ROOT, "%,d", found),
                    String.format(Locale.ROOT, "%.1f", seconds),
                    used.cpuPer(found),
                    Usage.megabytes(used.requestedBytes()),
                    Usage.megabytes(used.readBytes()));
        }
        return table;
    }
}
