package io.cairn.server.differential;

import java.util.Random;

/**
 * Generates random commands of one family, mostly valid and occasionally malformed.
 *
 * <p>Keys come from {@link Draw#key}, whose few names all families share, so that types collide.
 *
 * <p><i>Thread-safe.</i>
 */
@FunctionalInterface
public interface CommandGenerator {
    /** The next command. */
    byte[][] next(Random random);
}
