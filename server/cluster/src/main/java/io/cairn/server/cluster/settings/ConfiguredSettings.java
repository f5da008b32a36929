package io.cairn.server.cluster.settings;

import io.cairn.server.acl.AclException;
import io.cairn.server.acl.ConfiguredUsers;
import io.cairn.server.acl.Users;
import io.cairn.server.command.CommandException;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.settings.Setting;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The shareable directives and the users that a node's files and arguments define.
 *
 * <p><i>Immutable.</i>
 *
 * @param values they include {@code group-share-settings} only if it is set explicitly
 * @param required the rules that {@code requirepass} alone gives {@code default}, or null until the users are loaded
 */
record ConfiguredSettings(
        Map<Setting, String> values, @Nullable String required) {
    /** The directives of a configuration that has just been loaded. */
    static ConfiguredSettings of(Configuration loaded) {
        Map<Setting, String> values = new HashMap<>(LiveSettings.directivesOf(loaded));
        if (loaded.origin(GroupDirectives.SHARE_SETTINGS) != null) {
            values.put(SettingsDocument.SHARING, loaded.text(GroupDirectives.SHARE_SETTINGS));
        }
        return new ConfiguredSettings(Map.copyOf(values), null);
    }

    /**
     * Reads the files of a running node again.
     *
     * @throws CommandException if one is unreadable or invalid
     */
    static ConfiguredSettings read(Configuration running, Users users) {
        try {
            Configuration loaded = running.reread();
            return of(loaded).with(users.configured(loaded));
        } catch (ConfigException | AclException e) {
            throw new CommandException("ERR This node's files are invalid: " + e.getMessage());
        }
    }

    ConfiguredSettings with(ConfiguredUsers users) {
        Map<Setting, String> all = new HashMap<>(values);
        users.rules().forEach((name, rules) -> all.put(Setting.user(name), rules));
        return new ConfiguredSettings(Collections.unmodifiableMap(all), users.withoutLine());
    }

    List<Setting> users() {
        return values.keySet().stream().filter(Setting::isUser).toList();
    }

    @Nullable
    String value(Setting setting) {
        return values.get(setting);
    }
}
