package io.cairn.server.cluster.settings;

import static io.cairn.server.cluster.settings.SettingsDocument.DEFAULT_USER;

import io.cairn.server.acl.PasswordHash;
import io.cairn.server.settings.Setting;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Produces the text of the shared settings for an archive. The archiver polls it, so the last text and its key are kept.
 *
 * <p><i>Thread-safe.</i>
 */
final class SettingsArchive {
    private static final Logger LOG = LoggerFactory.getLogger(SettingsArchive.class);
    private static final int RANDOM_SECRET_BYTES = 32;

    private record Input(
            SettingsDocument source,
            Set<Setting> omitted,
            @Nullable List<String> secrets) {}

    private @Nullable Input input;
    private @Nullable String text;
    private @Nullable String secret;
    private SealedPasswords.@Nullable Key key;

    /**
     * The secrets of a node. The first one seals passwords, and each may open them. They are the hashes of {@code masterauth},
     * of the replication user's passwords and of those of {@code default}, because an ACL file may have only the hashes.
     * Without any of these, a node that requires no password has the empty secret.
     */
    static List<String> secrets(LiveSettings live) {
        Set<String> secrets = new LinkedHashSet<>();
        String masterauth = live.replicationPassword();
        if (!masterauth.isEmpty()) {
            secrets.add(PasswordHash.of(masterauth.getBytes(StandardCharsets.UTF_8)));
        }
        boolean isOpen = false;
        for (Setting user : List.of(live.replicationUser(), DEFAULT_USER)) {
            String rules = live.value(user);
            secrets.addAll(UserRules.hashes(rules));
            isOpen |= UserRules.isEnabled(rules) && UserRules.isOpen(rules);
        }
        return secrets.isEmpty() && isOpen ? List.of("") : List.copyOf(secrets);
    }

    /**
     * Returns the text, or null if nothing is to be archived.
     *
     * @param secrets the {@link #secrets}, or null to leave the passwords unsealed
     */
    synchronized @Nullable String text(SettingsDocument source, Set<Setting> omitted, @Nullable List<String> secrets) {
        Input now = new Input(source, omitted, secrets);
        if (!now.equals(input)) {
            SettingsDocument document = source.omitting(omitted).detached();
            if (secrets != null && hasPasswords(document)) {
                text = SealedPasswords.seal(document, key(secrets.isEmpty() ? null : secrets.getFirst()));
            } else {
                text = document.equals(SettingsDocument.EMPTY) ? null : SettingsText.encode(document);
            }
            input = now;
        }
        return text;
    }

    private static boolean hasPasswords(SettingsDocument document) {
        return document.entries()
                .settings()
                .anyMatch(user -> user.isUser()
                        && !UserRules.passwords(document.value(user)).isEmpty());
    }

    private SealedPasswords.Key key(@Nullable String wanted) {
        if (key == null || !Objects.equals(wanted, secret)) {
            if (wanted == null) {
                LOG.warn("backups cannot restore the passwords of shared users; set archive-key-file or masterauth");
            }
            key = SealedPasswords.Key.of(wanted == null ? SealedPasswords.random(RANDOM_SECRET_BYTES) : wanted);
            secret = wanted;
        }
        return key;
    }
}
