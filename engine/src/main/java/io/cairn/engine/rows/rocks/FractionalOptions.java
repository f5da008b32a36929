package io.cairn.engine.rows.rocks;

import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Pattern;
import org.rocksdb.MutableColumnFamilyOptions;

/**
 * Passes options with a fractional value to RocksDB in a form that has no decimal separator, such as {@code 25E-2}.
 * RocksDB parses them in the C locale of the process, and silently reads {@code 0.25} as 0 if that has a decimal comma.
 *
 * <p><i>Immutable.</i>
 */
final class FractionalOptions {
    /** The column family options of the type {@code double}. For an integer, RocksDB would ignore the exponent. */
    static final Set<String> NAMES = Set.of(
            "blob_garbage_collection_age_cutoff",
            "blob_garbage_collection_force_threshold",
            "experimental_mempurge_threshold",
            "max_bytes_for_level_multiplier",
            "memtable_prefix_bloom_size_ratio",
            "read_triggered_compaction_threshold");

    private static final Pattern DECIMAL = Pattern.compile("[+-]?(\\d+\\.\\d*|\\.\\d+)([eE][+-]?\\d{1,4})?");

    private FractionalOptions() {}

    /** Rewrites the fractional values among column family options. RocksDB judges those that are not decimal numbers. */
    static void rewrite(Properties options) {
        for (String name : NAMES) {
            String value = options.getProperty(name, "");
            if (DECIMAL.matcher(value).matches()) {
                options.setProperty(name, withoutPoint(value));
            }
        }
    }

    /** A change of one option. RocksDB's builder and parser always print a point. */
    static MutableColumnFamilyOptions change(String name, double value) {
        return OptionString.change(Map.of(name, withoutPoint(Double.toString(value))));
    }

    /** This does without {@code BigDecimal}, whose initialization would delay each start. */
    private static String withoutPoint(String decimal) {
        String[] parts = decimal.toUpperCase(Locale.ROOT).split("E");
        int fractionDigits = parts[0].length() - parts[0].indexOf('.') - 1;
        int exponent = parts.length > 1 ? Integer.parseInt(parts[1]) : 0;
        return parts[0].replace(".", "").replaceFirst("^(-?)\\+?0*(?=\\d)", "$1") + "E" + (exponent - fractionDigits);
    }
}
