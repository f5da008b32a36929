package io.cairn.server.cluster.settings;

import io.cairn.replication.peer.SharedDocument;
import io.cairn.server.settings.Setting;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * How much a standalone group can share.
 *
 * <p><i>Immutable.</i>
 */
public final class SettingsLimits {
    /** The number of users, apart from {@code default} and the replication user. */
    public static final int MAX_USERS = 20_000;

    /** The start of the error for settings beyond a limit, which no repetition of the command can overcome. */
    public static final String EXCEEDED = "ERR The shared settings would exceed ";

    /** The part of the settings that enabled users cannot take, so that revocations and directives still fit. */
    static final int RESERVED_BYTES = 32 << 10;

    private SettingsLimits() {}

    /** The space that a user with these rules takes at most, once the rules that every user has are added. */
    public static int bytes(String user, Collection<String> rules) {
        String definition = "sanitize-payload resetchannels " + String.join(" ", rules);
        return new SettingsEntries.Entry(0, definition).line(Setting.user(user)).length();
    }

    /** Names the limit that this number of users, or this length of their text, exceeds. Returns null if they fit. */
    public static @Nullable String exceededBy(long users, long bytes) {
        if (users > MAX_USERS) {
            return MAX_USERS + " users";
        }
        return bytes > SharedDocument.MAX_LENGTH - RESERVED_BYTES ? SharedDocument.MAX_LENGTH + " bytes" : null;
    }
}
