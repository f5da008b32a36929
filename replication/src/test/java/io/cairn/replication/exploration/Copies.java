package io.cairn.replication.exploration;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Makes deep copies by reflection, so that the exploration can branch without any help from the production classes.
 * Records are taken to be immutable, and are shared.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class Copies {
    private final Map<Class<?>, List<Field>> fields = new HashMap<>();
    private final Map<Class<?>, Constructor<?>> constructors = new HashMap<>();

    static boolean isValue(Object object) {
        return object instanceof Record
                || object instanceof String
                || object instanceof Enum
                || object instanceof Boolean
                || object instanceof Integer
                || object instanceof Long;
    }

    /** The instance fields of a class of this project. */
    static List<Field> fieldsOf(Class<?> type) {
        if (!type.getName().startsWith("io.cairn.") || type.getSuperclass() != Object.class) {
            throw new IllegalArgumentException("the exploration does not support instances of " + type);
        }
        List<Field> found = Stream.of(type.getDeclaredFields())
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .toList();
        found.forEach(field -> field.setAccessible(true));
        return found;
    }

    ExploredNode of(ExploredNode node) {
        try {
            return (ExploredNode) copy(node, new IdentityHashMap<>());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private Object copy(Object object, IdentityHashMap<Object, Object> made) throws ReflectiveOperationException {
        if (object == null || isValue(object)) {
            return object;
        }
        if (object instanceof Map<?, ?> map) {
            Map<Object, Object> copy = map instanceof SortedMap ? new TreeMap<>() : new HashMap<>(2);
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                copy.put(copy(entry.getKey(), made), copy(entry.getValue(), made));
            }
            return copy;
        }
        if (object instanceof Collection<?> elements) {
            Collection<Object> copy = elements instanceof List
                    ? new ArrayList<>()
                    : elements instanceof SortedSet ? new TreeSet<>() : new HashSet<>(2);
            for (Object element : elements) {
                copy.add(copy(element, made));
            }
            return copy;
        }
        List<Field> state = fields.computeIfAbsent(object.getClass(), Copies::fieldsOf);
        Object copy = state.isEmpty() ? object : made.get(object);
        if (copy == null) {
            copy = allocate(object.getClass());
            made.put(object, copy);
            for (Field field : state) {
                field.set(copy, copy(field.get(object), made));
            }
        }
        return copy;
    }

    /** Creates an instance without running its constructor, as deserialization does. */
    private Object allocate(Class<?> type) throws ReflectiveOperationException {
        if (!constructors.containsKey(type)) {
            Class<?> factory = Class.forName("sun.reflect.ReflectionFactory"); // javac warns of a direct reference
            Object constructor = factory.getMethod("newConstructorForSerialization", Class.class, Constructor.class)
                    .invoke(
                            factory.getMethod("getReflectionFactory").invoke(null),
                            type,
                            Object.class.getConstructor());
            constructors.put(type, (Constructor<?>) constructor);
        }
        return constructors.get(type).newInstance();
    }
}
