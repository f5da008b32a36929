package io.cairn.server.acl;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The passwords that {@code default} gets if its definition has none: {@code requirepass}, or else
 * {@code requirepass-hashes}. ACL commands yield only hashes, so these replace a {@code requirepass} that was revoked.
 * Dropping it would let an ACL file that relies on it open the server, and keeping it would restore it.
 *
 * <p><i>Thread-safe.</i>
 */
final class RequiredPasswords {
    private static final String NONE = "none";

    private RequiredPasswords() {}

    /**
     * Returns their hashes, or null if no password is required. An empty list admits nobody.
     *
     * @throws ConfigException if {@code requirepass-hashes} is invalid
     */
    static @Nullable List<String> of(Configuration source) {
        String password = source.text(Directives.REQUIREPASS);
        if (!password.isEmpty()) {
            return List.of(PasswordHash.of(password.getBytes(StandardCharsets.UTF_8)));
        }
        String hashes = source.text(Directives.REQUIREPASS_HASHES);
        if (hashes.isEmpty()) {
            return null;
        }
        try {
            return hashes.equals(NONE)
                    ? List.of()
                    : Stream.of(hashes.split(",", -1))
                            .map(PasswordHash::checked)
                            .toList();
        } catch (AclException e) {
            throw new ConfigException(Directives.REQUIREPASS_HASHES.name() + ": " + e.reason());
        }
    }

    /** Updates both directives after a change of {@code default}. */
    static void follow(User user, Configuration configuration) {
        List<String> required = of(configuration);
        if (required == null) {
            return;
        }
        if (!configuration.text(Directives.REQUIREPASS).isEmpty()
                && user.hashes().containsAll(required)) {
            configuration.note(Directives.REQUIREPASS_HASHES, "");
            return;
        }
        // Without an ACL file, CONFIG REWRITE saves the hashes in a user line.
        boolean needsHashes =
                !user.isOpen() && !configuration.text(Directives.ACLFILE).isEmpty();
        String hashes = user.hashes().isEmpty() ? NONE : String.join(",", user.hashes());
        // In this order, a concurrent reader never finds both directives empty.
        configuration.note(Directives.REQUIREPASS_HASHES, needsHashes ? hashes : "");
        configuration.note(Directives.REQUIREPASS, "");
    }
}
