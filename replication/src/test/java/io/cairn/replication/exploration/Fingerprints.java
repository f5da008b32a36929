package io.cairn.replication.exploration;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Computes a 64-bit hash of all fields that are reachable from an object, so that the exploration recognizes a state
 * without any help from the production classes. A field that is added to one of them is covered automatically.
 *
 * <p>Timestamps are left out, because all delays have expired during a {@link Event.Kind#TIMEOUT}, and none otherwise.
 * Collections are compared without their order.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class Fingerprints {
    private final Map<Object, Long> values = new HashMap<>();
    private final Object[] recent = new Object[1 << 12]; // by identity, because copies share their values
    private final long[] recentHashes = new long[recent.length];
    private final Map<Class<?>, List<Field>> fields = new HashMap<>();
    private final List<Object> ancestors = new ArrayList<>();

    static long mix(long hash, long value) {
        long mixed = (Long.rotateLeft(hash, 23) + value + 0x9E3779B97F4A7C15L) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ (mixed >>> 29)) * 0x94D049BB133111EBL;
        return mixed ^ (mixed >>> 32);
    }

    /** The hash of an immutable object that implements {@code equals}. */
    @SuppressWarnings("ReferenceEquality")
    long ofValue(Object value) {
        int slot = System.identityHashCode(value) & (recent.length - 1);
        if (recent[slot] != value) {
            recent[slot] = value;
            recentHashes[slot] = values.computeIfAbsent(value, absent -> mix(1, values.size()));
        }
        return recentHashes[slot];
    }

    long of(Object object) {
        if (object == null) {
            return 0;
        }
        if (object instanceof Number number) {
            return mix(2, number.longValue());
        }
        if (Copies.isValue(object)) {
            return ofValue(object);
        }
        if (object instanceof Map<?, ?> map) {
            return of(map.entrySet());
        }
        if (object instanceof Map.Entry<?, ?> entry) {
            return mix(mix(3, of(entry.getKey())), of(entry.getValue()));
        }
        if (object instanceof Collection<?> elements) {
            long sum = 4;
            for (Object element : elements) {
                sum += mix(5, of(element));
            }
            return sum;
        }
        return ofFields(object);
    }

    private long ofFields(Object object) {
        if (ancestors.contains(object)) {
            return 6;
        }
        ancestors.add(object);
        long hash = 7;
        try {
            for (Field field : fields.computeIfAbsent(object.getClass(), Fingerprints::stateOf)) {
                hash = mix(hash, of(field.get(object)));
            }
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
        ancestors.remove(ancestors.size() - 1);
        return hash;
    }

    private static List<Field> stateOf(Class<?> type) {
        return Copies.fieldsOf(type).stream()
                .filter(field -> !Modifier.isTransient(field.getModifiers()))
                .filter(field -> !field.getName().endsWith("Millis"))
                .toList();
    }
}
