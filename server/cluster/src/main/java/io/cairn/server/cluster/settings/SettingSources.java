package io.cairn.server.cluster.settings;

import io.cairn.server.settings.Setting;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Reports where the value of each setting comes from, without revealing the rules of users.
 *
 * <p><i>Guarded by the owner of the {@link SharedSettings}.</i>
 */
public record SettingSources(SharedSettings settings) {
    private static final int MAX_NAMED = 10;

    /**
     * @param source {@code shared}, {@code file}, or {@code runtime} for an unsaved change on this node alone
     * @param fileState the code of a {@link FileState}, or {@code unshared}
     */
    public record Source(Setting setting, String source, String fileState) {
        /** Whether the files have another value than the shared one, which is in effect. */
        public boolean overridesFiles() {
            return source.equals("shared") && !fileState.equals(FileState.CURRENT.code());
        }

        /** Whether the files have an edit that loses. */
        public boolean isConflict() {
            return fileState.equals(FileState.CONFLICT.code());
        }
    }

    /** All users and shareable directives, as of the last reading of the files. */
    public List<Source> all() {
        return settings.known().stream().map(this::of).toList();
    }

    private Source of(Setting setting) {
        String value = settings.live.value(setting);
        boolean isShared = settings.isShared(setting);
        String source = isShared
                        && Objects.equals(
                                value, settings.document().entry(setting).value())
                ? "shared"
                : Objects.equals(value, settings.files.value(setting)) || settings.edited.contains(setting)
                        ? "file"
                        : "runtime";
        return new Source(setting, source, isShared ? settings.state(setting).code() : "unshared");
    }

    /** The settings that were changed at runtime. A deleted user is among them while this node's files define it. Any thread may call it. */
    List<Setting> changed() {
        SettingsDocument document = settings.document();
        Set<Setting> changed = new TreeSet<>(document.entries().keySet());
        changed.removeIf(setting -> document.entry(setting).revision() == 0);
        settings.files.values().keySet().stream()
                .filter(setting -> settings.isShared(setting)
                        && document.entry(setting).isEmpty()
                        && settings.live.value(setting) == null)
                .forEach(changed::add);
        return List.copyOf(changed);
    }

    /** The first few names, in a form that is safe in INFO, errors and the log. */
    static String names(Collection<Setting> settings) {
        return settings.stream()
                .limit(MAX_NAMED)
                .map(setting -> setting.name().replaceAll("[^\\w.@-]", "?"))
                .collect(Collectors.joining(" "));
    }
}
