/**
 * Support for the tests of all modules. {@link io.cairn.testing.Seeded} runs a test with reproducible seeds, and
 * {@link io.cairn.testing.InstalledProgram} finds the programs that a test needs.
 */
@NullMarked
package io.cairn.testing;

import org.jspecify.annotations.NullMarked;
