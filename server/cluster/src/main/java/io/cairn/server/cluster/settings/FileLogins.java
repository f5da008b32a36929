package io.cairn.server.cluster.settings;

import io.cairn.platform.files.StateFile;
import io.cairn.server.config.PrivateFile;
import io.cairn.server.settings.Setting;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The logins that this node's files had, by which it tells an operator's edit from an outdated or a saved file. They are
 * stored in the file {@code group-logins}.
 *
 * <pre>
 *   file  := 'cairn-logins 1' LF required LF ( name written seen ('revoked' | 'valid') LF )* checksum LF
 *   login := '=' text | '-'       required, written and seen are values of {@link SettingsText}; see {@link UserRules#login}
 * </pre>
 *
 * <p><i>Guarded by the owner of the {@link SharedSettings}.</i>
 */
final class FileLogins {
    static final String NAME = "group-logins";

    private static final String FORMAT = "cairn-logins 1\n";

    /** Stands for what an operator has written before a save that was not recorded. */
    private static final String UNKNOWN = "unknown";

    /**
     * @param written as an operator last wrote it
     * @param seen as the files last had it, which differs after ACL SAVE or CONFIG REWRITE
     */
    private record Login(@Nullable String written, @Nullable String seen) {}

    private static final Login ABSENT = new Login(null, null);

    private final StateFile file;
    private final Map<Setting, Login> logins = new TreeMap<>();
    private final Set<Setting> revoked = new TreeSet<>();
    private @Nullable String required; // the login of default in a requirepass that this server has written
    private boolean isStored;
    private boolean isDirty;

    /** Reads the file of a data directory. */
    FileLogins(Path directory) throws IOException {
        file = new StateFile(directory.resolve(NAME));
        String text = file.read(StandardCharsets.ISO_8859_1);
        isStored = text != null;
        try {
            if (text != null) {
                parse(SettingsText.verified(text));
            }
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    "file " + file + " is corrupt or from a later release: delete it, and check with cairn status that"
                            + " the group has no user that you have revoked in this node's files",
                    e);
        }
    }

    private void parse(String body) {
        SettingsText.require(body.startsWith(FORMAT), "unknown format");
        List<List<String>> lines = SettingsText.fields(body);
        SettingsText.require(!lines.isEmpty(), "invalid header");
        required = SettingsFields.value(lines.getFirst().getFirst());
        for (List<String> fields : lines.subList(1, lines.size())) {
            SettingsText.require(fields.size() == 4, "invalid line");
            Setting user = Setting.user(SettingsFields.unescape(fields.get(0)));
            logins.put(user, new Login(SettingsFields.value(fields.get(1)), SettingsFields.value(fields.get(2))));
            if (fields.get(3).equals("revoked")) {
                revoked.add(user);
            }
        }
    }

    /** Whether the file exists. Otherwise nothing is known about earlier runs. */
    boolean isStored() {
        return isStored;
    }

    /** The users that the files have had, or that an edit has revoked. */
    Set<Setting> users() {
        return Collections.unmodifiableSet(logins.keySet());
    }

    /** Whether an operator has written a login of the user, or has revoked one. */
    boolean isConfigured(Setting user) {
        String written = login(user).written();
        return (written != null && !written.equals(UNKNOWN)) || revoked.contains(user);
    }

    /** The users of whom an edit has revoked a login, each with the login that the edit has left. */
    Map<Setting, @Nullable String> revoked() {
        Map<Setting, @Nullable String> left = new HashMap<>();
        revoked.forEach(user -> left.put(user, login(user).written()));
        return left;
    }

    private Login login(Setting user) {
        return logins.getOrDefault(user, ABSENT);
    }

    /**
     * Notes the rules that the files have for a user now. Returns whether an operator has thereby revoked a login.
     *
     * @param shared the group's rules, with which a line is compared that the files have not had before
     */
    boolean read(Setting user, @Nullable String rules, @Nullable String shared) {
        Login before = login(user);
        String now = UserRules.login(rules);
        if (Objects.equals(now, before.seen())) {
            return false;
        }
        // A file that lacks a saved user may be a copy of one that has never had it.
        boolean revokes = !Objects.equals(now, before.written())
                && !UNKNOWN.equals(before.written())
                && !(user.equals(SettingsDocument.DEFAULT_USER) && now != null && now.equals(required))
                && (UserRules.revokes(before.written(), now)
                        || UserRules.revokes(before.seen(), now)
                        || (isStored && before.equals(ABSENT) && UserRules.revokes(shared, now)));
        if (revokes) {
            revoked.add(user);
        }
        put(user, new Login(now, now));
        return revokes;
    }

    /** Notes the rules that this server has written. */
    void saved(Setting user, @Nullable String rules) {
        put(user, new Login(login(user).written(), UserRules.login(rules)));
    }

    /** Notes a {@code requirepass} that this server has written. It stays hidden while {@code default} has a line. */
    void savedRequirepass(@Nullable String rules) {
        required = UserRules.login(rules);
        isDirty = true;
    }

    /** Notes the rules that this server has written before it kept this record. */
    void savedEarlier(Setting user, @Nullable String rules) {
        put(user, new Login(UNKNOWN, UserRules.login(rules)));
    }

    /** Forgets that an edit has revoked a login of the user. */
    void settle(Setting user) {
        if (revoked.remove(user)) {
            isDirty = true;
            put(user, login(user));
        }
    }

    private void put(Setting user, Login login) {
        isDirty |= !login.equals(login(user));
        if (login.equals(ABSENT) && !revoked.contains(user)) {
            logins.remove(user);
        } else {
            logins.put(user, login);
        }
    }

    /** Writes and syncs the file if it is outdated, or deletes it if it is not needed. */
    void store(boolean isNeeded) throws IOException {
        if (isNeeded && (isDirty || !isStored)) {
            StringBuilder text = new StringBuilder(FORMAT + SettingsFields.field(required) + "\n");
            logins.forEach((user, login) -> text.append(String.join(
                    " ",
                    SettingsFields.escape(user.name()),
                    SettingsFields.field(login.written()),
                    SettingsFields.field(login.seen()),
                    revoked.contains(user) ? "revoked\n" : "valid\n")));
            PrivateFile.replace(
                    file.path(), StateFile.withChecksum(text.toString()).getBytes(StandardCharsets.US_ASCII));
        } else if (!isNeeded && isStored) {
            file.delete();
        }
        isStored = isNeeded;
        isDirty = false;
    }

    /** Whether the file, if there must be one, passes its checksum. Otherwise the next {@link #store} replaces it. */
    boolean verify() throws IOException {
        boolean isIntact = !isStored || file.isIntact();
        isDirty |= !isIntact;
        return isIntact;
    }
}
