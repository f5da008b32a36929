/**
 * Test doubles for the environment of a WAL, shared with the tests of other modules: a directory that simulates power
 * losses, torn writes and a full disk, and tests that run with a printed seed.
 */
@NullMarked
package io.cairn.wal.simulation;

import org.jspecify.annotations.NullMarked;
