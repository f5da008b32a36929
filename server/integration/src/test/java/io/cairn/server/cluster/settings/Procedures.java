package io.cairn.server.cluster.settings;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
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
    private final boolean hasAclFile;
    private final boolean hasFilesOfRelease13;
    private final OneServer model = new OneServer();
    private final List<Machine> machines = new ArrayList<>();
    private final List<String> trace = new ArrayList<>();
    private final Map<String, Procedure> changes = new TreeMap<>(Map.of(
            "set a user", () -> setUser(pick(USERS), "p" + next()),
            "delete a user", () -> setUser(pick(USERS), null),
            "change the password", this::changePassword,
            "set a directive", this::setDirective,
            "save", this::save,
            "edit and load", this::editAndLoad));
    private final Map<String, Procedure> operations = new TreeMap<>(Map.of(
            "rewrite", this::rewrite,
            "edit and restart", this::editAndRestart,
            "restart", this::restart,
            "miss changes", this::missChanges,
            "fail over", this::failOver,
            "replace a node", this::replace,
            "add and remove a node", this::addAndRemove,
            "restore", this::restore,
            "convert", this::convert));
    private String currentFile = ""; // the text of a file that has all saved users, if it is known
    private boolean hasInheritedChange; // of a saved user, which was unsaved when the primary took its role
    private int counter = 1000;

    Procedures(Deployment group, Random random, Path home, boolean hasAclFile, boolean hasFilesOfRelease13) {
        this.group = group;
        this.random = random;
        this.home = home;
        this.hasAclFile = hasAclFile;
        this.hasFilesOfRelease13 = hasFilesOfRelease13;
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
                }
            }
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + " with hasAclFile=" + hasAclFile + " after " + trace, e);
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
        machines.add(new Machine(home.resolve("node" + next()), hasAclFile).install());
        return machines.get(machines.size() - 1);
    }

    private void setUp() throws IOException {
        while (machines.size() < 3) {
            Machine machine = addMachine();
            if (hasFilesOfRelease13) {
                machine.installSettingsOfRelease13();
                model.edit("former", null);
            } else {
                currentFile = machine.userText();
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
        primaryChanged();
    }

    private void primaryChanged() {
        hasInheritedChange = !model.users.entrySet().containsAll(model.file.entrySet());
    }

    private void stopGroup() throws IOException {
        Machine primary = group.primary();
        for (Machine replica : replicas()) {
            group.stop(replica);
        }
        group.stop(primary);
    }

    // ---- changes

    private void setUser(String user, @Nullable String password) throws IOException {
        group.run(
                group.primary(),
                password == null
                        ? "ACL DELUSER " + user
                        : "ACL SETUSER " + user + " on resetpass >" + password + " ~* +@all");
        model.set(user, password);
    }

    private void changePassword() throws IOException {
        String password = "p" + next();
        Machine primary = group.primary();
        group.run(primary, "ACL SETUSER default >" + password);
        group.run(primary, "CONFIG SET requirepass " + password);
        group.run(primary, "CONFIG REWRITE");
        model.edit("default", password);
        if (primary.defines("default")) {
            save();
        }
    }

    private void setDirective() throws IOException {
        model.directive = "" + next();
        group.run(group.primary(), "CONFIG SET " + Machine.DIRECTIVE + " " + model.directive);
    }

    private void save() throws IOException {
        group.run(group.primary(), hasAclFile ? "ACL SAVE" : "CONFIG REWRITE");
        model.save();
        hasInheritedChange = false;
        currentFile = group.primary().userText();
    }

    /** Only a file that may be outdated can be refused, or keep a user from returning. The advised remedy must work. */
    private void editAndLoad() throws IOException {
        if (!hasAclFile) {
            return;
        }
        group.settle();
        Machine primary = group.primary();
        String user = pick(USERS);
        String password = primary.defines(user) && random.nextBoolean() ? null : "p" + next();
        boolean isCurrent = primary.userText().equals(currentFile);
        for (Machine machine : pick(List.of(machines, List.of(primary)))) {
            machine.editUser(user, password);
        }
        String reply = group.reply(primary, "ACL LOAD");
        if (!reply.equals("OK")) {
            assertTrue((!isCurrent || hasInheritedChange) && reply.contains("conflicts"), reply);
            trace.add("(refused)");
            model.check(group, primary);
            save();
            primary.editUser(user, password);
            group.run(primary, "ACL LOAD");
        }
        model.edit(user, password);
        for (String other : USERS) {
            // A file that lacks a deleted user agrees with the deletion, so loading it does not bring the user back.
            if (!model.users.containsKey(other) && !isCurrent && !primary.defines(other)) {
                model.edit(other, null);
            }
        }
        model.load();
        hasInheritedChange = false;
        currentFile = isCurrent ? primary.userText() : "";
    }

    // ---- operations

    private void rewrite() throws IOException {
        for (Machine machine : pick(List.of(machines, replicas()))) {
            group.run(machine, "CONFIG REWRITE");
        }
    }

    /** The stale line of a deleted user is not edited, because that is a conflict. */
    private void editAndRestart() throws IOException {
        String existing = pick(USERS);
        String user = model.users.containsKey(existing) ? existing : "user" + next();
        boolean removes = random.nextBoolean();
        for (Machine machine : machines) {
            removes &= machine.defines(user);
        }
        model.edit(user, removes ? null : "p" + next());
        model.directive = "" + next();
        currentFile = "";
        for (Machine machine : machines) {
            machine.editUser(user, model.users.get(user));
            machine.editDirective(Machine.DIRECTIVE, model.directive);
        }
        Machine primary = group.primary();
        for (Machine replica : replicas()) {
            group.restart(replica);
        }
        failOver();
        group.restart(primary);
    }

    private void restart() throws IOException {
        Machine machine = pick(machines);
        if (machine.equals(group.primary())) {
            primaryChanged();
        }
        group.restart(machine);
    }

    private void failOver() throws IOException {
        group.handOver(pick(replicas()));
        primaryChanged();
    }

    private void missChanges() throws IOException {
        Machine absent = pick(replicas());
        group.stop(absent);
        for (int i = 0; i < 4; i++) {
            changes.get(pick(List.copyOf(changes.keySet()))).run();
        }
        group.start(absent, true);
    }

    private void replace() throws IOException {
        Machine lost = pick(replicas());
        group.stop(lost);
        group.start(lost.install(), true);
        group.createGroup();
    }

    private void addAndRemove() throws IOException {
        Machine leaving = pick(replicas());
        group.start(addMachine(), true);
        group.createGroup();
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
    }

    /** Converts the group to one server, and that to a group with two new nodes. */
    private void convert() throws IOException {
        Machine server = group.primary();
        List<Machine> others = replicas();
        stopGroup();
        Files.delete(server.data().resolve("group.conf"));
        server.editDirective("replicaof", null);
        group.start(server, false);
        model.check(group, server);
        setUser(pick(USERS), null);
        if (!Files.exists(server.settingsFile()) || random.nextBoolean()) {
            save();
            group.run(server, "CONFIG REWRITE");
            assertFalse(Files.exists(server.settingsFile()));
        }
        group.stop(server);
        for (Machine other : others) {
            other.install();
        }
        startGroup();
        model.check(group, server);
        setDirective(); // the new nodes lack a value that is only in the server's file
    }
}
