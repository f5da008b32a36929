package io.cairn.engine.salvage;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Reads a value completely and keeps nothing, which shows whether the value can be read.
 *
 * <p><i>Immutable.</i>
 */
final class DiscardingSink implements EntrySink {
    @Override
    public void string(int db, byte[] key, long expireAtMillis, byte[] value) {}

    @Override
    public void longString(int db, byte[] key, long expireAtMillis, int length, InputStream value) throws IOException {
        value.transferTo(OutputStream.nullOutputStream());
    }

    @Override
    public void begin(int db, byte[] key, long expireAtMillis, ValueType type, long count) {}

    @Override
    public void element(byte[] element) {}

    @Override
    public void pair(byte[] field, byte[] value) {}

    @Override
    public void scored(byte[] member, double score) {}

    @Override
    public void part(StreamPart part) {}

    @Override
    public void end() {}
}
