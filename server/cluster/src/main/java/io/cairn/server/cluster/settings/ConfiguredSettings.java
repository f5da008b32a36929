package io.cairn.server.cluster.settings;

import io.cairn.server.acl.AclException;
import io.cairn.server.acl.ConfiguredUsers;
import io.cairn.server.acl.ConfiguredUsers.DefaultLine;
import io.cairn.server.acl.Users;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.settings.Setting;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shareable directives and the users that this node's files and arguments had when they were last read.
 *
 * <p><i>Guarded by the owner of the {@link SharedSettings}.</i>
 */
final class ConfiguredSettings {
    private static final Logger LOG = LoggerFactory.getLogger(ConfiguredSettings.class);

    private final Configuration running;
    private Configuration parsed = new Configuration();
    private ConfiguredUsers users = new ConfiguredUsers(Map.of(), DefaultLine.OMITTED, null);
    private volatile Map<Setting, String> values = Map.of();
    private List<String> errors = List.of();
    private boolean hasReadUsers = true;

    /** Takes the directives of a configuration that has just been loaded. */
    ConfiguredSettings(Configuration running) {
        this.running = running;
        Directives.ALL.forEach(directive -> parsed.note(directive, running.text(directive)));
        users(users);
    }

    /** Takes the users that have just been read. */
    void users(ConfiguredUsers read) {
        users = read;
        Map<Setting, String> all = new HashMap<>(LiveSettings.directivesOf(parsed));
        read.rules().forEach((name, rules) -> all.put(Setting.user(name), rules));
        values = Collections.unmodifiableMap(all);
    }

    /** Reads the files again. One that is unreadable or invalid keeps its former values, because no start would accept it. */
    void read(Users registry) {
        List<String> failures = new ArrayList<>();
        hasReadUsers = false;
        try {
            parsed = running.reread();
        } catch (ConfigException e) {
            failures.add(String.valueOf(e.getMessage()));
        }
        try {
            if (registry.haveFile() ? Files.isRegularFile(running.path(Directives.ACLFILE)) : failures.isEmpty()) {
                users = registry.configured(parsed);
                hasReadUsers = true;
            }
        } catch (ConfigException | AclException e) {
            failures.add(String.valueOf(e.getMessage()));
        }
        users(users);
        if (!failures.isEmpty() && !failures.equals(errors)) {
            LOG.warn(
                    "cannot compare this node's files with the shared settings reason=\"{}\"",
                    String.join("; ", failures));
        }
        errors = failures;
    }

    /** Whether the last {@link #read} has found a valid file of users. */
    boolean hasReadUsers() {
        return hasReadUsers;
    }

    /** Whether the last {@link #read} has found no error. */
    boolean isValid() {
        return errors.isEmpty();
    }

    /**
     * Reads the files for ACL LOAD, and returns the users that it would give a single server.
     *
     * @throws AclException if the ACL file has errors
     */
    ConfiguredUsers readForLoad(Users registry) {
        ConfiguredUsers loaded = registry.configured(running);
        read(registry);
        Map<String, String> rules = new HashMap<>(loaded.rules());
        // Baselines have the requirepass of the files, which may differ from the one in effect.
        rules.put(Users.DEFAULT, Objects.requireNonNull(users.rules().get(Users.DEFAULT)));
        users(new ConfiguredUsers(rules, users.defaultLine(), users.requiredHashes()));
        return loaded;
    }

    /** All values. A later read does not change the result. Any thread may call it. */
    Map<Setting, String> values() {
        return values;
    }

    @Nullable
    String value(Setting setting) {
        return values.get(setting);
    }

    /** The hash of {@code requirepass} in the files, or the hashes that replace it, or null. */
    @Nullable
    String passwordHash() {
        List<String> hashes = users.requiredHashes();
        return hashes == null ? null : String.join(",", hashes);
    }

    /** The same hashes as rules. */
    List<String> requiredPasswords() {
        List<String> hashes = users.requiredHashes();
        return hashes == null
                ? List.of()
                : hashes.stream().map(hash -> "#" + hash).toList();
    }

    /** Whether the files leave the passwords of {@code default} to {@code requirepass}. */
    boolean usesRequirepass() {
        boolean hasPassword = passwordHash() != null
                || !running.text(Directives.REQUIREPASS).isEmpty()
                || !running.text(Directives.REQUIREPASS_HASHES).isEmpty();
        return users.defaultLine() == DefaultLine.OMITTED || (users.defaultLine() == DefaultLine.NOPASS && hasPassword);
    }

    /** Like {@link #value}, but the shared passwords of {@code default} replace an outdated or missing {@code requirepass}. */
    @Nullable
    String withSharedPassword(Setting setting, @Nullable String shared) {
        String value = value(setting);
        if (value == null || shared == null || !setting.equals(SettingsDocument.DEFAULT_USER) || !usesRequirepass()) {
            return value;
        }
        List<String> passwords = UserRules.passwords(shared);
        List<String> required = requiredPasswords();
        return UserRules.isOpen(shared) || (!required.isEmpty() && passwords.containsAll(required))
                ? value
                : UserRules.withPasswords(value, passwords);
    }
}
