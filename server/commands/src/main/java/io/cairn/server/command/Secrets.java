package io.cairn.server.command;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.IntConsumer;

/**
 * Identifies the sensitive arguments of a command (passwords and their user names). Wherever a call is shown to
 * operators, they are replaced by {@value #REDACTED}, as in Redis.
 *
 * <p><i>Immutable.</i>
 */
@FunctionalInterface
public interface Secrets {
    /** The replacement for a secret. */
    String REDACTED = "(redacted)";

    /** No argument is secret. */
    Secrets NONE = (args, secret) -> {};

    /** All arguments after the command name are secret. */
    Secrets ALL = (args, secret) -> {
        for (int i = 1; i < args.length; i++) {
            secret.accept(i);
        }
    };

    /** Passes the index of each secret argument to {@code secret}. */
    void find(byte[][] args, IntConsumer secret);

    /** The {@code count} arguments after each occurrence of the option are secret. */
    static Secrets after(String option, int count) {
        return (args, secret) -> {
            for (int i = 1; i < args.length; i++) {
                if (option.equalsIgnoreCase(new String(args[i], StandardCharsets.ISO_8859_1))) {
                    for (int next = i + 1; next <= i + count && next < args.length; next++) {
                        secret.accept(next);
                    }
                }
            }
        };
    }

    /** Combines these secrets with {@code others}. */
    default Secrets and(Secrets others) {
        return (args, secret) -> {
            find(args, secret);
            others.find(args, secret);
        };
    }

    /** Returns a copy of the arguments with the secrets redacted. */
    default byte[][] redact(byte[][] args) {
        byte[][] shown = Arrays.copyOf(args, args.length);
        find(args, index -> shown[index] = REDACTED.getBytes(StandardCharsets.US_ASCII));
        return shown;
    }
}
