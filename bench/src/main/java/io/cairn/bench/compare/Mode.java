package io.cairn.bench.compare;

import io.cairn.bench.process.Product;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A server configuration to compare. A WAL or AOF is synced every second, and the AOF is not rewritten.
 *
 * <p><i>Immutable.</i>
 *
 * @param text the name on the command line and in reports
 * @param peer null for Cairn, {@code redis} for the server on the PATH, or a name that {@code bin/cairn-peers} knows
 */
record Mode(String text, @Nullable String peer, List<String> directives) {
    private static final Pattern PEER = Pattern.compile("(redis|(?:redis|valkey)-[0-9.]+)(-memory)?");

    static Mode of(String name) {
        String text = name.toLowerCase(Locale.ROOT).replace('_', '-');
        Matcher peer = PEER.matcher(text);
        if (peer.matches()) {
            return new Mode(text, peer.group(1), List.of());
        }
        List<String> directives = switch (text) {
            case "disk" -> List.of("--appendfsync", "everysec");
            case "memory-wal" -> List.of("--engine", "memory", "--appendfsync", "everysec", "--save", "");
            case "memory" -> List.of("--engine", "memory", "--wal", "no", "--save", "");
            default -> throw new IllegalArgumentException("unknown mode " + name);
        };
        return new Mode(text, null, directives);
    }

    boolean isCairn() {
        return peer == null;
    }

    /** Returns the product, after downloading it if it is a peer that is missing. */
    Product product(Path checkout) throws IOException, InterruptedException {
        if (peer == null) {
            return new Product(text, checkout, null, directives);
        }
        Product redis = Product.peer(peer.equals("redis") ? null : peer).named(text);
        return text.endsWith("-memory") ? redis : redis.withAof();
    }
}
