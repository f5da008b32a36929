package io.cairn.engine.types.json;

/**
 * Receives the canonical text of a document in parts.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public interface TextOutput {
    /** Receives the next part. The array may be modified after the call. */
    void write(byte[] text, int from, int to);
}
