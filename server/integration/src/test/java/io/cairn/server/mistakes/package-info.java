/**
 * The seeded test of operator mistakes.
 *
 * <p>A {@code Deployment} consists of {@code Machine}s, and has an unrelated neighbour. The {@code Operator} draws each
 * {@code Step} from {@code Mistakes} or {@code Routines}. The {@code Invariant} is checked after every step, and
 * {@code Recovery} performs the manual's steps for it. Everything goes through commands, tools and files, so the test
 * also runs on the classes of another release.
 */
@NullMarked
package io.cairn.server.mistakes;

import org.jspecify.annotations.NullMarked;
