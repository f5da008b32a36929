package io.cairn.server.cluster.settings;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.acl.Users;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Reply;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.persistence.RestoreMark;
import io.cairn.server.settings.Setting;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One run of a node with the real configuration, users and shared settings, but without an engine or a network. */
final class SimulatedMember implements AutoCloseable {
    private static final CommandTable TABLE =
            new CommandTable(List.of(Command.of("ping", 1, call -> Reply.OK).build()));

    final Configuration configuration = new Configuration();
    final Users users = new Users(configuration, () -> TABLE);
    final @Nullable SharedSettings settings;

    private @Nullable DetachedSettings detached;

    SimulatedMember(Machine machine, boolean isInGroup) throws IOException {
        String mode = isInGroup ? "yes" : "no";
        ConfigFile.load(
                configuration,
                machine.configFile().toString(),
                "--dir",
                machine.data().toString(),
                "--group-enabled",
                mode,
                "--group-share-settings",
                machine.setup().shares() ? mode : "no");
        settings = SharedSettings.open(configuration);
        new RestoreMark(machine.data()).applyTo(configuration);
        users.begin();
        if (settings != null) {
            settings.applyTo(users);
            if (settings.isDetached()) {
                detached = new DetachedSettings(settings);
                detached.start();
            }
            settings.store();
        }
    }

    /** Does the background work of a primary, and returns the document that it sends. */
    String lead() throws IOException {
        SettingsEditor editor = new SettingsEditor(settings);
        assertTrue(editor.isComplete() || editor.complete());
        assertTrue(editor.share(editor.unsharedEdits()));
        settings.store();
        return settings.storedText();
    }

    void receive(String text) throws IOException {
        new SettingsEditor(settings).receive(SettingsText.parse(text).document(), Set.of());
        settings.store();
    }

    String reply(List<String> words, boolean isPrimary) throws IOException {
        String name = words.size() > 2 ? words.get(2) : "";
        Runnable rewrite = () -> ConfigFile.rewrite(configuration);
        switch (words.get(0) + " " + words.get(1)) {
            case "ACL SETUSER" ->
                change(
                        Setting.user(name),
                        () -> users.change(
                                bytes(name),
                                words.stream()
                                        .skip(3)
                                        .map(SimulatedMember::bytes)
                                        .toList()),
                        isPrimary);
            case "ACL DELUSER" -> change(Setting.user(name), () -> users.delete(name), isPrimary);
            case "CONFIG SET" ->
                change(
                        Setting.directive(name),
                        () -> configuration.set(List.of(new Configuration.Change(name, words.get(3)))),
                        isPrimary);
            case "ACL LOAD" -> run(editor -> editor.loadUsers(isPrimary), users::load);
            case "ACL SAVE" -> run(editor -> editor.save(users::save, isPrimary), users::save);
            case "CONFIG REWRITE" -> run(editor -> editor.save(rewrite, isPrimary && !users.haveFile()), rewrite);
            case "GROUP RESET-SETTINGS" -> run(editor -> editor.reset(Setting.user(words.get(3))::equals), () -> {});
            case "CONFIG GET" -> {
                return List.of(name, configuration.text(configuration.find(name)))
                        .toString();
            }
            default -> throw new IllegalArgumentException("the simulation lacks " + words);
        }
        return "OK";
    }

    private void change(Setting setting, Runnable work, boolean isPrimary) throws IOException {
        run(editor -> editor.change(editor.affectedBy(List.of(setting)), work, isPrimary), work);
    }

    private void run(Consumer<SettingsEditor> recorded, Runnable plain) throws IOException {
        if (settings == null) {
            plain.run();
        } else if (detached != null) {
            detached.run(() -> recorded.accept(new SettingsEditor(settings)), plain);
        } else {
            recorded.accept(new SettingsEditor(settings));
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
