package io.cairn.engine.types.bloom;

import io.cairn.engine.entry.ModuleValue;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A stored filter as the fields of Redis's encoding 4. {@link BloomLoader} has the grammar.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class BloomFields implements ModuleValue {
    private final BitmapReader reader;
    private final Iterator<Field> fields;

    BloomFields(BitmapReader reader) {
        BloomHeader header = reader.header();
        List<Field> all = new ArrayList<>(List.of(
                new Int(header.items()),
                new Int(header.layers().size()),
                new Int(header.options()),
                new Int(Integer.toUnsignedLong(header.expansion()))));
        for (int i = 0; i < header.layers().size(); i++) {
            BloomLayer layer = header.layers().get(i);
            all.addAll(List.of(
                    new Int(layer.capacity()),
                    new Real(layer.rate()),
                    new Int(layer.hashes()),
                    new Real(layer.bitsPerItem()),
                    new Int(layer.bits()),
                    new Int(layer.log2Bits()),
                    new Text(layer.bytes(), reader.stream(i)),
                    new Int(layer.items())));
        }
        this.reader = reader;
        this.fields = all.iterator();
    }

    /** Returns the reader behind the fields, which also knows the later layers and the absent pages. */
    BitmapReader reader() {
        return reader;
    }

    @Override
    public int version() {
        return BloomLoader.NEWEST_ENCODING;
    }

    @Override
    public @Nullable Field next() {
        return fields.hasNext() ? fields.next() : null;
    }
}
