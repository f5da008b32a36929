package io.cairn.platform.threads;

import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The points at which {@code bin/cairn-test --stalls} delays a thread, to provoke races. The delays are implemented by a
 * class of the tests. Without it the hook is a constant null, so the JIT compiler removes these calls.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Stalls {
    private static final @Nullable BooleanSupplier HOOK = System.getProperty("cairn.stalls") == null ? null : load();

    private Stalls() {}

    /** May delay the calling thread. Returns whether its next time slice should end as early as possible. */
    public static boolean point() {
        return HOOK != null && HOOK.getAsBoolean();
    }

    private static @Nullable BooleanSupplier load() {
        try {
            return Class.forName("io.cairn.testing.RandomStalls")
                    .asSubclass(BooleanSupplier.class)
                    .getConstructor()
                    .newInstance();
        } catch (ClassNotFoundException e) {
            return null; // A released jar ignores the property.
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot enable random stalls", e);
        }
    }
}
