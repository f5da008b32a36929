package io.cairn.server.cluster.settings;

import io.cairn.server.settings.Setting;
import java.util.Locale;

/**
 * A shared setting that a node's files define differently. It reveals no rules of a user.
 *
 * <p><i>Immutable.</i>
 *
 * @param saveCommand the command that writes the shared value to those files, or an empty string if the node has no file
 */
public record FileDifference(Setting setting, Kind kind, String saveCommand) {
    /** How the files differ. */
    public enum Kind {
        /** They lack a user that exists. */
        ONLY_IN_GROUP,
        /** They define a user that does not exist. */
        ONLY_IN_FILES,
        /** They have another value. */
        DIFFERENT;

        /** The name in replies and in the log. */
        public String code() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
