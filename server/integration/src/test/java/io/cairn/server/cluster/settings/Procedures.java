package io.cairn.server.cluster.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.nodes.LoginSetup;
import io.cairn.testing.nodes.PrintedProcedure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Draws procedures of the manual, and compares all nodes with {@link OneServer} after each. */
final class Procedures {
    private static final List<String> USERS = List.of("app", "former", "reports");

    private interface Procedure {
        void run() throws IOException;
    }

    private final Deployment group;
    private final Random random;
    private final Path home;
    private final LoginSetup setup;
    private final boolean hasAclFile;
    private final boolean hasFilesOfRelease13;
    private final OneServer model = new OneServer();
    private final List<Machine> machines = new ArrayList<>();
    private final List<String> trace = new ArrayList<>();
    private final Map<String, Procedure> changes = new TreeMap<>(Map.of(
            "set a user", () -> setUser(pick(USERS), "p" + next()),
            "delete a user", () -> setUser(pick(USERS), null),
            "set a directive", this::setDirective,
            "save", this::save,
            "edit and load", this::editAndLoad));
    private final Map<String, Procedure> operations = new TreeMap<>(Map.of(
            "rewrite", this::rewrite,
            "edit and restart", this::editAndRestart,
            "restart", this::restart,
            "fail over", this::failOver,
            "lose a volume", this::loseVolume,
            "replace the primary", this::replacePrimary,
            "add and remove a node", this::addAndRemove,
            "restore", this::restore,
            "convert", this::convert));
    private int saves; // how often the primary of this group has run ACL SAVE
    private @Nullable Machine absent;
    private int counter = 1000;

    Procedures(Deployment group, Random random, Path home, LoginSetup setup, boolean hasFilesOfRelease13) {
        this.group = group;
        this.random = random;
        this.home = home;
        this.setup = setup;
        this.hasAclFile = setup.hasAclFile();
        this.hasFilesOfRelease13 = hasFilesOfRelease13 && setup.shares();
        if (setup.shares()) {
            operations.put("miss changes", this::missChanges);
            operations.put("change a replica", this::changeAReplica);
            operations.put("revoke in the files", this::revokeInTheFiles);
            operations.put("deploy unchanged files", this::deployUnchangedFiles);
            operations.put("start a replica from a backup", this::startFromABackup);
        }
        if (setup.shares() && setup.hasMasteruser()) {
            changes.put("change the shared password", this::changeSharedPassword);
            operations.put("start a copy with its own password", this::startACopy);
        }
        operations.put("start a removed node", this::startARemovedNode);
        if (hasAclFile) {
            operations.put("load files without default", this::loadWithoutDefault);
        }
        operations.put("new password by hand", () -> newPassword(false));
        operations.put("new password by command", () -> newPassword(true));
    }

    /** Sets up a group. Each round then has every operation once and every change twice, in a random order. */
    void run(int rounds) throws IOException {
        List<Map.Entry<String, Procedure>> steps = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            Stream.of(changes, changes, operations).forEach(kind -> steps.addAll(kind.entrySet()));
        }
        Collections.shuffle(steps, random);
        steps.add(0, Map.entry("set up", this::setUp));
        try {
            for (Map.Entry<String, Procedure> step : steps) {
                trace.add(step.getKey());
                step.getValue().run();
                String key = "key" + next();
                group.run(group.primary(), "SET " + key + " 1");
                model.keys.add(key);
                group.settle();
                for (Machine machine : machines) {
                    model.check(group, machine);
                    checkDifferences(machine);
                }
                checkReplicationLogins();
            }
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + " with " + setup + " after " + trace, e);
        }
    }

    /**
     * A node reports exactly those of the model's settings that differ in its files. Whether it reports a user that they lack
     * depends on who has created it, which {@link #revokeInTheFiles} and {@link #deployUnchangedFiles} check.
     */
    private void checkDifferences(Machine machine) throws IOException {
        Set<String> reported = reportedDifferences(machine);
        Set<String> expected = new TreeSet<>();
        if (setup.shares()) {
            Map<String, String> defined = machine.passwordHashes();
            expected.addAll(model.differingUsers(defined));
            expected.removeIf(user -> !defined.containsKey(user) && !reported.contains(user));
            if (!machine.hasDirective(model.directive)) {
                expected.add(Machine.DIRECTIVE);
            }
        }
        assertEquals(expected, reported, "the differences on " + machine);
    }

    private Set<String> reportedDifferences(Machine machine) throws IOException {
        return Pattern.compile("\\[(?:user|directive), ([^,]+),")
                .matcher(group.reply(machine, "GROUP SOURCES"))
                .results()
                .map(found -> found.group(1))
                .filter(name -> !name.equals("default"))
                .collect(Collectors.toSet());
    }

    private void requireSavedUsers(Machine machine) throws IOException {
        group.settle();
        assertEquals(Set.of(), model.differingUsers(machine.passwordHashes()), "the unsaved users of " + machine);
    }

    /** Adds the new nodes, which repeat an earlier ACL SAVE. */
    private void join(Machine added) throws IOException {
        group.start(added, true);
        group.createGroup();
        if (saves > 0) {
            requireSavedUsers(added);
        }
    }

    /** Open links would hide a refused login until the next restart. */
    private void checkReplicationLogins() throws IOException {
        for (Machine machine : machines) {
            String password = group.reply(machine, "CONFIG GET masterauth").replaceAll(".*, |]", "");
            for (Machine other : machines) {
                assertTrue(group.admits(other, setup.replicationUser(), password), other + " refuses " + machine);
            }
        }
    }

    private int next() {
        return counter++;
    }

    private <T> T pick(List<T> choices) {
        T choice = choices.get(random.nextInt(choices.size()));
        trace.add("(" + choice + ")");
        return choice;
    }

    private List<Machine> replicas() throws IOException {
        Machine primary = group.primary();
        return machines.stream().filter(machine -> !machine.equals(primary)).toList();
    }

    private Machine addMachine() throws IOException {
        machines.add(install(new Machine(home.resolve("node" + next()), setup)));
        return machines.get(machines.size() - 1);
    }

    /** Gives a node an empty directory, and files in which only what the group does not share is current. */
    private Machine install(Machine machine) throws IOException {
        machine.install().editDirective("masterauth", model.users.get(setup.replicationUser()));
        Set<String> local = new TreeSet<>(List.of(setup.replicationUser()));
        if (!setup.shares()) {
            local.addAll(USERS);
            local.addAll(model.users.keySet());
            machine.editDirective(Machine.DIRECTIVE, model.directive.isEmpty() ? null : model.directive);
        }
        for (String user : local) {
            if (user.equals("default")) {
                machine.editDirective("requirepass", model.users.get(user));
            } else {
                machine.editUser(user, model.users.get(user));
            }
        }
        return machine;
    }

    private void setUp() throws IOException {
        while (machines.size() < 3) {
            Machine machine = addMachine();
            if (hasFilesOfRelease13) {
                machine.installSettingsOfRelease13();
                model.set("former", null);
            }
        }
        startGroup();
        setDirective();
    }

    private void startGroup() throws IOException {
        for (Machine machine : machines) {
            group.start(machine, true);
        }
        group.createGroup();
        saves = 0;
    }

    private void stopGroup() throws IOException {
        Machine primary = group.primary();
        for (Machine replica : replicas()) {
            group.stop(replica);
        }
        group.stop(primary);
    }

    // ---- changes

    /** Runs a command on the primary, or without shared settings on every node. */
    private void change(String command) throws IOException {
        for (Machine machine : setup.shares() ? List.of(group.primary()) : machines) {
            group.run(machine, command);
        }
    }

    private void setUser(String user, @Nullable String password) throws IOException {
        change(
                password == null
                        ? "ACL DELUSER " + user
                        : "ACL SETUSER " + user + " on resetpass >" + password + " ~* +@all");
        model.set(user, password);
        if (!setup.shares()) {
            save();
        }
    }

    private void changeSharedPassword() throws IOException {
        String password = "p" + next();
        Machine primary = group.primary();
        group.run(primary, "ACL SETUSER default >" + password);
        group.run(primary, "CONFIG SET requirepass " + password);
        group.run(primary, "CONFIG REWRITE");
        model.set("default", password);
        if (primary.defines("default")) {
            save();
        }
    }

    private void setDirective() throws IOException {
        model.directive = "" + next();
        change("CONFIG SET " + Machine.DIRECTIVE + " " + model.directive);
        if (!setup.shares()) {
            change("CONFIG REWRITE");
        }
    }

    private void save() throws IOException {
        change(hasAclFile ? "ACL SAVE" : "CONFIG REWRITE");
        saved();
    }

    private void saved() throws IOException {
        if (hasAclFile) {
            saves++;
            for (Machine machine : machines) {
                if (!machine.equals(absent)) {
                    requireSavedUsers(machine);
                }
            }
        }
    }

    /** As on one server, the file replaces all users, however old it is. */
    private void editAndLoad() throws IOException {
        if (!hasAclFile) {
            return;
        }
        group.settle();
        Machine primary = group.primary();
        String user = pick(USERS);
        boolean exists = primary.defines(user) && model.users.containsKey(user);
        String password = exists && random.nextBoolean() ? null : "p" + next();
        // A member that is down cannot know that the command has followed the edit, and may suspend the user.
        List<Machine> running =
                machines.stream().filter(machine -> !machine.equals(absent)).toList();
        for (Machine machine : setup.shares() ? pick(List.of(running, List.of(primary))) : machines) {
            machine.editUser(user, password);
        }
        model.mention(user, password);
        change("ACL LOAD");
        model.load(primary.passwordHashes());
    }

    // ---- operations

    private void newPassword(boolean usesCommand) throws IOException {
        String user = pick(List.of("default", "replica"));
        String password = "p" + next();
        if (!usesCommand || !group.changePassword(user, password)) {
            for (List<Object[]> step : new PrintedProcedure("By hand").passwordSteps(setup, user, password)) {
                takeStep(step);
            }
        }
        model.set(user, password);
        saved();
    }

    /** Takes a step on all nodes, with a restart or a handover after one of them. Only the primary can share it. */
    private void takeStep(List<Object[]> commands) throws IOException {
        List<Machine> order = new ArrayList<>(replicas());
        Collections.shuffle(order, random);
        order.add(0, group.primary());
        trace.add(order.toString());
        Machine interrupted = pick(order);
        for (Machine machine : order) {
            for (Object[] command : commands) {
                group.run(machine, Stream.of(command).map(Object::toString).collect(Collectors.joining(" ")));
            }
            group.settle();
            if (machine.equals(interrupted)) {
                operations.get(pick(List.of("restart", "fail over"))).run();
            }
            checkReplicationLogins();
        }
    }

    /** The original ACL files leave {@code default} to {@code requirepass}. */
    private void loadWithoutDefault() throws IOException {
        save();
        group.settle();
        for (Machine machine : machines) {
            machine.editRules("default", null);
        }
        change("ACL LOAD");
    }

    private void rewrite() throws IOException {
        for (Machine machine : pick(List.of(machines, replicas()))) {
            group.run(machine, "CONFIG REWRITE");
        }
    }

    /** With shared settings the edit grants nothing, until the operator follows either advice of {@code cairn status}. */
    private void editAndRestart() throws IOException {
        String user = pick(USERS);
        if (setup.shares()) {
            setUser(user, null); // the edit would suspend it
        }
        String password = random.nextBoolean() ? null : "p" + next();
        String directive = "" + next();
        model.mention(user, password);
        for (Machine machine : machines) {
            machine.editUser(user, password);
            machine.editDirective(Machine.DIRECTIVE, directive);
        }
        Machine primary = group.primary();
        for (Machine replica : replicas()) {
            group.restart(replica);
        }
        failOver();
        group.restart(primary);
        if (setup.shares()) {
            for (Machine machine : machines) {
                model.check(group, machine);
                checkDifferences(machine);
            }
            if (!applyOrSave(user)) {
                return;
            }
        }
        model.set(user, password);
        model.directive = directive;
    }

    /** Returns whether it has applied the edit. */
    private boolean applyOrSave(String user) throws IOException {
        String choice = pick(List.of("apply", "save", "leave"));
        if (choice.equals("apply")) {
            change("GROUP RESET-SETTINGS USER " + user);
            change("GROUP RESET-SETTINGS DIRECTIVE " + Machine.DIRECTIVE);
        } else if (choice.equals("save")) {
            save();
            for (Machine machine : machines) {
                group.run(machine, "CONFIG REWRITE");
                assertEquals("[]", group.reply(machine, "GROUP SOURCES"), "the differences on " + machine);
            }
        }
        return choice.equals("apply");
    }

    /** Each node refuses the login from its next start until a command decides, whatever is saved meanwhile. */
    private void revokeInTheFiles() throws IOException {
        String user = pick(USERS);
        String old = "p" + next();
        for (Machine machine : machines) {
            machine.editUser(user, old);
        }
        setUser(user, old);
        group.settle();
        String edited = pick(List.of("remove", "p" + next()));
        String password = edited.equals("remove") ? null : edited;
        model.mention(user, password);
        for (Machine machine : machines) {
            machine.editUser(user, password);
        }
        Machine restarted = pick(replicas());
        group.restart(restarted);
        assertTrue(reportedDifferences(restarted).contains(user));
        boolean applies = random.nextBoolean();
        if (!applies && random.nextBoolean()) {
            save();
            group.run(restarted, "CONFIG REWRITE");
            group.restart(restarted);
        }
        if (random.nextBoolean()) {
            group.handOver(restarted);
        }
        for (Machine machine : machines) {
            assertEquals(!machine.equals(restarted), group.admits(machine, user, old), "the old login on " + machine);
            assertFalse(group.admits(machine, user, edited), "the new login on " + machine);
        }
        change(applies ? "GROUP RESET-SETTINGS USER " + user : "ACL SETUSER " + user + " on");
        model.set(user, applies ? password : old);
        group.settle();
        restart();
    }

    /** Configuration management replaces a saved file with its template, which lacks what commands have done since. */
    private void deployUnchangedFiles() throws IOException {
        Machine machine = pick(replicas());
        group.stop(machine);
        String template = install(machine).userText();
        join(machine);
        setUser("tenant", "p" + next());
        setUser(pick(USERS), "p" + next());
        save();
        group.settle();
        group.run(machine, "CONFIG REWRITE");
        Files.writeString(machine.userFile(), template);
        group.restart(machine);
        model.checkLogins(group, machine);
        assertFalse(reportedDifferences(machine).contains("tenant"));
    }

    /** The new node has the outdated files with which the group was set up. */
    private void startFromABackup() throws IOException {
        Machine lost = pick(replicas());
        group.backUp(group.primary());
        group.stop(lost);
        group.restoreAsReplica(install(lost));
        group.start(lost, true);
        model.checkLogins(group, lost);
        group.createGroup();
    }

    private void startACopy() throws IOException {
        Machine copy = install(new Machine(home.resolve("copy" + next()), setup));
        group.backUp(pick(machines));
        group.restore(copy);
        String production = model.users.get("default");
        for (String own : List.of("p" + next(), "p" + next())) {
            group.startWithPassword(copy, own);
            model.set("default", own);
            model.checkLogins(group, copy);
            group.stop(copy);
        }
        model.set("default", production);
    }

    private void startARemovedNode() throws IOException {
        Machine leaving = pick(replicas());
        join(addMachine());
        String user = setup.replicationUser();
        assertFalse(group.admitsAfterRemoval(leaving, user, model.users.get(user)));
        machines.remove(leaving);
    }

    /** Only a command that changes nothing succeeds there. */
    private void changeAReplica() throws IOException {
        Machine replica = pick(replicas());
        String user = pick(USERS);
        String password = "p" + next();
        model.mention(user, password);
        String reply = group.reply(replica, "ACL SETUSER " + user + " on >" + password);
        assertTrue(reply.contains("READONLY"), reply);
        reply = group.reply(replica, "ACL DELUSER " + user);
        assertEquals(model.users.containsKey(user), reply.contains("READONLY"), reply);
    }

    private void restart() throws IOException {
        group.restart(pick(machines));
    }

    private void failOver() throws IOException {
        group.handOver(pick(replicas()));
    }

    private void missChanges() throws IOException {
        Machine returning = pick(replicas());
        int savesBefore = saves;
        group.stop(returning);
        absent = returning;
        for (int i = 0; i < 4; i++) {
            changes.get(pick(List.copyOf(changes.keySet()))).run();
        }
        absent = null;
        group.start(returning, true);
        if (saves > savesBefore) {
            requireSavedUsers(returning);
        }
    }

    private void loseVolume() throws IOException {
        Machine lost = pick(replicas());
        group.stop(lost);
        join(install(lost));
    }

    private void replacePrimary() throws IOException {
        Machine dead = group.primary();
        group.losePrimary(pick(replicas()));
        machines.remove(dead);
        join(addMachine());
        group.remove(dead);
    }

    private void addAndRemove() throws IOException {
        Machine leaving = pick(replicas());
        join(addMachine());
        group.stop(leaving);
        group.remove(leaving);
        machines.remove(leaving);
    }

    private void restore() throws IOException {
        if (hasFilesOfRelease13) {
            for (Machine replica : replicas()) {
                replica.editDirective("replicaof", group.address(group.primary()));
            }
        }
        group.backUp(pick(machines));
        stopGroup();
        for (Machine machine : machines) {
            LocalFiles.deleteRecursively(machine.data());
            Files.createDirectory(machine.data());
        }
        group.restore(pick(machines));
        startGroup();
        for (Machine machine : machines) {
            model.check(group, machine);
        }
        setDirective(); // it may now count as seeded from the files, which a backup does not include
    }

    /** Converts the group to one server, and that to a group with two new nodes. */
    private void convert() throws IOException {
        Machine server = group.primary();
        List<Machine> others = replicas();
        stopGroup();
        machines.removeAll(others);
        Files.delete(server.data().resolve("group.conf"));
        server.editDirective("replicaof", null);
        group.start(server, false);
        assertEquals("[min-replicas-to-ack, 0]", group.reply(server, "CONFIG GET min-replicas-to-ack"));
        model.check(group, server);
        setUser(pick(USERS), null);
        if (!Files.exists(server.settingsFile()) || random.nextBoolean()) {
            save();
            group.run(server, "CONFIG REWRITE");
            assertFalse(Files.exists(server.settingsFile()));
        }
        group.stop(server);
        for (Machine other : others) {
            machines.add(install(other));
        }
        startGroup();
        model.check(group, server);
        setDirective(); // without sharing, the new nodes lack a value that is only in the server's file
    }
}
