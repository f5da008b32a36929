package io.cairn.server.cluster.settings;

import org.jspecify.annotations.Nullable;

/**
 * What a node knows about a setting in its own files. Any value other than these two is a new edit.
 *
 * <p><i>Immutable.</i>
 *
 * @param value the last value of the files that was not newer than the shared one; null for an absent user
 * @param state the state of the files while they have the value {@code seen}
 */
record FileBaseline(
        @Nullable String value, FileState state, @Nullable String seen) {
    static final FileBaseline ABSENT = of(null);

    static FileBaseline of(@Nullable String value) {
        return new FileBaseline(value, FileState.STALE, value);
    }

    FileBaseline with(FileState next, @Nullable String found) {
        return new FileBaseline(value, next, found);
    }
}
