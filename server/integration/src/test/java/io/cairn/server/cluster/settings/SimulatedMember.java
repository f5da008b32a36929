package io.cairn.server.cluster.settings;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.acl.Users;
import io.cairn.server.cluster.settings.SettingsEditor.Role;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Reply;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.persistence.RestoreMark;
import io.cairn.server.session.Session;
import io.cairn.server.settings.Setting;
import io.cairn.server.settings.SettingChanges;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One run of a node with the real configuration, users and shared settings, but without an engine or a network. */
final class SimulatedMember implements AutoCloseable {
    private static final CommandTable TABLE =
            new CommandTable(List.of(Command.of("ping", 1, call -> Reply.OK).build()));

    private static final Session CLIENT = Session.unconnected();

    final Configuration configuration = new Configuration();
    final Users users = new Users(configuration, () -> TABLE);
    final @Nullable SharedSettings settings;

    private final @Nullable DetachedSettings detached;

    SimulatedMember(Machine machine, boolean isInGroup, boolean hasJoined, String... options) throws IOException {
        String mode = isInGroup ? "yes" : "no";
        Stream<String> fixed = Stream.of(
                machine.configFile().toString(),
                "--dir",
                machine.data().toString(),
                "--group-enabled",
                mode,
                "--group-share-settings",
                machine.setup().shares() ? mode : "no");
        ConfigFile.load(configuration, Stream.concat(fixed, Stream.of(options)).toArray(String[]::new));
        settings = SharedSettings.open(configuration);
        detached = settings == null ? null : new DetachedSettings(settings);
        new RestoreMark(machine.data()).applyTo(configuration);
        users.begin();
        if (settings != null) {
            settings.applyTo(users);
            if (!hasJoined) {
                detached.start();
            }
            settings.store();
        }
    }

    void createGroup() throws IOException {
        if (configuration.isYes(GroupDirectives.SHARE_SETTINGS)) {
            new SettingsEditor(settings).turnOn();
        } else {
            settings.turnOff(0);
        }
        settings.store();
    }

    /** Does the background work of a primary, and returns the document that it sends. */
    @Nullable
    String lead(boolean haveEqualUsers) throws IOException {
        SettingsEditor editor = new SettingsEditor(settings);
        if (settings.isSharing()) {
            editor.keepReplicationUser();
            assertTrue(!haveEqualUsers || editor.seed(Setting.Kind.USER) == null);
        }
        settings.store();
        return settings.forMembers() == null ? null : settings.forMembers().text();
    }

    void receive(String text) throws IOException {
        new SettingsEditor(settings).receive(SettingsText.parse(text).document(), Set.of());
        settings.store();
    }

    String reply(List<String> words, boolean isPrimary) throws IOException {
        String name = words.size() > 2 ? words.get(2) : "";
        Role role = isPrimary ? Role.PRIMARY : Role.REPLICA;
        SettingChanges alone = detached == null ? SettingChanges.LOCAL : detached;
        Runnable rewrite = () -> ConfigFile.rewrite(configuration);
        switch (words.get(0) + " " + words.get(1)) {
            case "ACL SETUSER" -> {
                List<byte[]> rules =
                        words.stream().skip(3).map(SimulatedMember::bytes).toList();
                check(editor -> editor.checkUser(Setting.user(name), () -> users.withRules(bytes(name), rules), role));
                change(Setting.user(name), () -> users.change(bytes(name), rules), role, alone);
            }
            case "ACL DELUSER" -> {
                check(editor -> editor.checkUser(Setting.user(name), () -> null, role));
                change(Setting.user(name), () -> users.delete(name), role, alone);
            }
            case "CONFIG SET" -> {
                if (name.equals("requirepass")) {
                    check(editor -> editor.checkPassword(words.get(3), role));
                }
                Runnable work = () -> configuration.set(List.of(new Configuration.Change(name, words.get(3))));
                change(Setting.directive(name), work, role, alone);
            }
            case "ACL LOAD" -> run(editor -> editor.loadUsers(role), () -> alone.loadUsers(CLIENT, users::load));
            case "ACL SAVE" ->
                run(editor -> editor.saveUsers(users::save, role), () -> alone.save(CLIENT, true, users::save));
            case "CONFIG REWRITE" ->
                run(editor -> settings.suspensions.saving(rewrite), () -> alone.save(CLIENT, false, rewrite));
            case "GROUP RESET-SETTINGS" -> {
                Setting setting = new Setting(Setting.Kind.valueOf(name), words.get(3));
                run(
                        editor -> editor.reset(setting::equals),
                        () -> detached.reset(CLIENT, setting::equals, changed -> {}));
            }
            case "GROUP SOURCES" -> {
                return detached.differences().stream()
                        .map(each -> List.of(
                                each.setting().kind().code(),
                                each.setting().name(),
                                each.kind().code(),
                                each.saveCommand()))
                        .toList()
                        .toString();
            }
            case "CONFIG GET" -> {
                return List.of(name, configuration.text(configuration.find(name)))
                        .toString();
            }
            default -> throw new IllegalArgumentException("the simulation lacks " + words);
        }
        return "OK";
    }

    private void check(Consumer<SettingsEditor> check) throws IOException {
        run(check, () -> {});
    }

    private void change(Setting setting, Runnable work, Role role, SettingChanges alone) throws IOException {
        run(
                editor -> editor.change(editor.affectedBy(List.of(setting)), work, role),
                () -> alone.change(CLIENT, List.of(setting), work));
    }

    private void run(Consumer<SettingsEditor> shared, Runnable withoutSharing) throws IOException {
        if (settings == null || !settings.isSharing()) {
            withoutSharing.run();
        } else {
            shared.accept(new SettingsEditor(settings));
            settings.store();
        }
    }

    boolean admits(String user, String password) {
        return users.login(bytes(user), bytes(password)) != null;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        users.close();
    }
}
