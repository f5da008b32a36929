package io.cairn.server.search.query;

import io.cairn.server.search.schema.Field;

/**
 * The prepared vector of a query, and the field whose vectors are compared with it.
 *
 * <p><i>Immutable.</i>
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Target(Field field, float[] vector) {
    /** Returns the distance to a vector of the field. */
    public double distance(float[] other) {
        return field.space().distance(vector, other);
    }
}
