package io.cairn.bench.recovery;

import io.cairn.bench.process.Product;
import java.io.IOException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The type of a server under test. */
enum Kind {
    /** Cairn in disk mode. */
    CAIRN,
    /** Redis, without its five-second delay before a diskless sync. */
    REDIS,
    /** The same with an AOF, so that it logs its writes as Cairn does. */
    AOF;

    String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    static Kind of(String text) {
        return valueOf(text.toUpperCase(Locale.ROOT));
    }

    /** Returns the product with the name of this kind and a suffix. Redis is the given {@linkplain Product#peer peer}. */
    Product product(@Nullable String peer, String suffix) throws IOException, InterruptedException {
        Product product = this == CAIRN ? Product.cairn(text()) : Product.peer(peer);
        return (this == AOF ? product.withAof() : product).named(text() + suffix);
    }

    /** The server types of a primary and its replica. */
    record Pair(Kind primary, Kind replica) {
        /** Parses a pair such as {@code cairn-redis}. */
        static Pair of(String text) {
            String[] kinds = text.split("-", -1);
            if (kinds.length != 2) {
                throw new IllegalArgumentException("'" + text + "' is not primary-replica");
            }
            return new Pair(Kind.of(kinds[0]), Kind.of(kinds[1]));
        }

        @Override
        public String toString() {
            return primary.text() + " -> " + replica.text();
        }
    }
}
