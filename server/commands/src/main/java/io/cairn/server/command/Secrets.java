package io.cairn.server.command;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.IntConsumer;

/**
 * Says which arguments of a command's calls are secrets (passwords and their users): operators that are shown a call see
 * {@value #REDACTED} there, as with Redis.
 *
 * <p><i>Immutable.</i>
 */
@FunctionalInterface
public interface Secrets {
    /** What stands in the place of a secret. */
    String REDACTED = "(redacted)";

    /** There are none. */
    Secrets NONE = (args, secret) -> {};

    /** All arguments behind the command's name are secret. */
    Secrets ALL = (args, secret) -> {
        for (int i = 1; i < args.length; i++) {
            secret.accept(i);
        }
    };

    /** Tells the index of each secret. */
    void find(byte[][] args, IntConsumer secret);

    /** So many arguments behind each option of that name are secret. */
    static Secrets behind(String option, int count) {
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

    /** These and others. */
    default Secrets and(Secrets others) {
        return (args, secret) -> {
            find(args, secret);
            others.find(args, secret);
        };
    }

    /** The arguments as others may see them. */
    default byte[][] redact(byte[][] args) {
        byte[][] shown = Arrays.copyOf(args, args.length);
        find(args, index -> shown[index] = REDACTED.getBytes(StandardCharsets.US_ASCII));
        return shown;
    }
}
