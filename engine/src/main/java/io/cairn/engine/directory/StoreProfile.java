package io.cairn.engine.directory;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.rocks.RocksLibrary;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Everything that decides how a node stores its data. A node may take over the files of another only if their profiles are
 * equal. Its values then have the encodings, and its files the options, that its own settings ask for.
 *
 * <pre>
 *   profile := name '=' value ( ',' name '=' value )*          in lower case
 * </pre>
 *
 * <p><i>Immutable.</i>
 */
public final class StoreProfile {
    private final List<String> entries = new ArrayList<>();

    /** Describes this node with its current limits. */
    public StoreProfile(EngineOptions options, Limits limits) {
        add(
                "release",
                Objects.requireNonNullElse(StoreProfile.class.getPackage().getImplementationVersion(), "development"));
        add("engine", options.memory() ? "memory" : "rocksdb-" + RocksLibrary.version());
        add(
                "formats",
                AppliedState.newestLayoutFormat() + "." + ValueType.NEWEST.code() + "." + Encoding.values().length + "."
                        + Family.values().length);
        add("cluster-enabled", options.slots());
        add("databases", options.slots() ? 1 : options.databases());
        add("hash-max-listpack-entries", limits.hashMaxListpackEntries());
        add("hash-max-listpack-value", limits.hashMaxListpackValue());
        add("set-max-intset-entries", limits.setMaxIntsetEntries());
        add("zset-max-listpack-entries", limits.zsetMaxListpackEntries());
        add("zset-max-listpack-value", limits.zsetMaxListpackValue());
        add("list-max-listpack-size", limits.listMaxListpackSize());
        add("collection-max-packed-bytes", limits.collectionMaxPackedBytes());
        add("rocksdb-compression", options.rocks().compression());
        add("rocksdb-block-bytes", options.rocks().blockBytes());
        add(
                "rocksdb-family-options",
                HexFormat.of().formatHex(options.rocks().familyOptions().getBytes(StandardCharsets.UTF_8)));
    }

    private void add(String name, Object value) {
        entries.add(name + "=" + value.toString().toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9.-]", "_"));
    }

    /** Returns the profile as one word. */
    public String encode() {
        return String.join(",", entries);
    }

    /** Returns the name of the first entry in which an encoded profile differs, or null if it is equal. */
    public @Nullable String difference(String encoded) {
        String[] others = encoded.split(",", entries.size() + 1);
        for (int i = 0; i < entries.size(); i++) {
            String entry = entries.get(i);
            if (i == others.length || !entry.equals(others[i])) {
                return entry.substring(0, entry.indexOf('='));
            }
        }
        return others.length == entries.size() ? null : "formats";
    }
}
