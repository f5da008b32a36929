package io.cairn.server.migrate;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FilteringSink;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.types.json.JsonType;
import io.cairn.engine.types.json.RoundedNumbers;
import io.cairn.snapshot.digest.KeyText;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Locale;

/** Passes keys on, and counts the JSON documents that have {@link RoundedNumbers}. */
final class RoundedDocuments extends FilteringSink {
    private long count;
    private String example = "";

    RoundedDocuments(EntrySink sink) {
        super(sink);
    }

    @Override
    public void module(int db, byte[] key, long expireAtMillis, ValueType type, ModuleValue value) throws IOException {
        if (type != ValueType.JSON || value.version() != JsonType.WRITTEN_VERSION) {
            super.module(db, key, expireAtMillis, type, value); // Valkey uses no other encoding
            return;
        }
        ModuleValue.Text text = value.next(ModuleValue.Text.class);
        RoundedNumbers numbers = new RoundedNumbers();
        ModuleValue.Text scanned = new ModuleValue.Text(text.length(), scanning(text.bytes(), numbers));
        super.module(db, key, expireAtMillis, type, ModuleValue.of(value.version(), List.of(scanned)));
        if (numbers.finish() && count++ == 0) {
            example = KeyText.of(key) + " in database " + db;
        }
    }

    private static InputStream scanning(InputStream text, RoundedNumbers numbers) {
        return new FilterInputStream(text) {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
            }

            @Override
            public int read(byte[] target, int from, int length) throws IOException {
                int read = in.read(target, from, length);
                numbers.scan(target, from, from + read);
                return read;
            }
        };
    }

    void report(Findings findings) {
        if (count > 0) {
            findings.problem(
                    String.format(
                            Locale.ROOT,
                            "Cairn would round numbers in JSON documents (%,d, such as %s)",
                            count,
                            example),
                    "store numbers that need more than a 64-bit integer or a double as strings");
        }
    }
}
