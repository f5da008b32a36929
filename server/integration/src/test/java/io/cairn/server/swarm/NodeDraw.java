package io.cairn.server.swarm;

import io.cairn.platform.Switch;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * The thresholds and switches of one start of a node. None of them may change a reply or the data.
 *
 * @param options those of the JVM
 */
record NodeDraw(List<String> options, List<String> directives) {
    /** With the default of either, a node of the swarm would hardly ever have that table. */
    private static final Set<Switch> NEEDED_FOR_HEAD_TABLE = Set.of(Switch.HEAD_TABLE, Switch.HEAD_TABLE_BYTES);

    static NodeDraw of(Random random, boolean isInMemory, boolean needsMaxDisk) {
        List<String> options = new ArrayList<>();
        options.add("-Xmx" + (isInMemory ? "256m" : oneOf(random, "64m", "96m", "256m")));
        for (Switch each : Switch.values()) {
            if (random.nextBoolean()
                    || (each == Switch.POINT_VERIFY && random.nextBoolean())
                    || NEEDED_FOR_HEAD_TABLE.contains(each)) {
                options.add("-D" + each.property() + "=" + oneOf(random, values(each)));
            }
        }

        List<String> directives = new ArrayList<>(List.of("--engine", isInMemory ? "memory" : "rocksdb"));
        draw(random, directives, "rocksdb-row-cache-bytes", "1", "1", "256kb", "256kb", "256kb", "1mb", "0");
        draw(random, directives, "rocksdb-block-cache-bytes", "1mb", "1mb", "0");
        draw(random, directives, "rocksdb-write-buffer-bytes", "256kb", "2mb", "0", "0");
        draw(random, directives, "wal-segment-bytes", "1mb", "64mb");
        draw(random, directives, "wal-old-rows-bytes", "0", "8mb", "1gb", "1gb", "1gb", "1gb", "1gb");
        draw(random, directives, "repl-full-sync-format", "rdb", "files");
        draw(random, directives, "disk-threads", "0", "1", "4");
        draw(random, directives, "io-threads", "1", "2");
        draw(random, directives, "notify-keyspace-events", "", "", "", "KEA", "KEA", "KEAn");
        draw(random, directives, "maxdisk", !isInMemory && (needsMaxDisk || random.nextInt(10) == 0) ? "1gb" : "0");
        if (random.nextBoolean()) { // A resync copies files only between nodes with the same limits.
            draw(random, directives, "rocksdb-compression", "auto", "lz4-early");
            draw(random, directives, "hash-max-listpack-entries", "0", "16", "512");
            draw(random, directives, "hash-max-listpack-value", "8", "64", "2000");
            draw(random, directives, "set-max-intset-entries", "0", "16", "512");
            draw(random, directives, "zset-max-listpack-entries", "0", "16", "128");
            draw(random, directives, "zset-max-listpack-value", "4", "64");
            draw(random, directives, "list-max-listpack-size", "-2", "-1", "5", "128");
            draw(random, directives, "collection-max-packed-bytes", "0", "256", "4kb", "4kb");
        }
        return new NodeDraw(options, directives);
    }

    boolean comparesPointReader() {
        return options.contains("-D" + Switch.POINT_VERIFY.property() + "=1");
    }

    /** The compiler requires values for every new switch. */
    private static String[] values(Switch each) {
        return switch (each) {
            case SPILL_BYTES -> new String[] {"30000", "80000", "80000", "250000", "250000"};
            case REPLAY_COMMIT_UNITS -> new String[] {"1", "7", "300"};
            case REPLAY_COMMIT_KEYS -> new String[] {"3", "40", "100000"};
            case DECLARED_KEYS, WHOLE_FILTERS -> new String[] {"0", "1"};
            case HEAD_TABLE -> new String[] {"0", "1", "2", "2", "2", "2"};
            case HEAD_TABLE_BYTES -> new String[] {"0", "2048", "16384", "100000000", "100000000", "100000000"};
            case HEAD_SEGMENT_BYTES -> new String[] {"128", "1024"};
            case HEAD_STEP_KEYS -> new String[] {"3", "100"};
            case POINT_READS -> new String[] {"0", "2", "2", "2"};
            case POINT_STORE_BYTES -> new String[] {"0", "300000", "2000000"};
            case POINT_CACHE_BYTES -> new String[] {"1", "8000000"};
            case POINT_OPEN_FILES -> new String[] {"1", "3", "1000"};
            case POINT_VERIFY -> new String[] {"1"};
            case VALUE_SCAN_BYTES -> new String[] {"0", "100000000", "100000000", "100000000"};
            case VALUE_FIRST_PERCENT, LEVEL_0_MERGE_BASE_BYTES -> new String[] {"0"};
            case COMPACTION_CPU_PERCENT -> new String[] {"1", "100"};
            case REPAYMENT_SECONDS -> new String[] {"0", "5"};
            case VERSION_FILTERS -> new String[] {"0", "1"};
            case REPLAY_HINTS, REPLAY_SHORT_ROWS, REPLAY_PREFETCH, REPLAY_KEY_WINDOW ->
                new String[] {"0", "1", "1", "1"};
        };
    }

    private static void draw(Random random, List<String> into, String directive, String... values) {
        into.addAll(List.of("--" + directive, oneOf(random, values)));
    }

    private static String oneOf(Random random, String... values) {
        return values[random.nextInt(values.length)];
    }
}
