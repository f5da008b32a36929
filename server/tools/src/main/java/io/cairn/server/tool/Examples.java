package io.cairn.server.tool;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * The examples in a command's help and man page.
 *
 * <p><i>Immutable.</i>
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Examples {
    /** Command lines that start with {@code cairn}. A line that starts with {@code #} explains the next one. */
    String[] value();
}
