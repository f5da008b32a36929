package io.cairn.server.cluster.settings;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.cairn.server.command.CommandException;
import io.cairn.server.config.Directives;
import io.cairn.server.persistence.RestoreMark;
import io.cairn.server.settings.Setting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * {@link SimulatedMember}s whose documents and keys are copied from the primary by {@link #settle}. The replication module
 * simulates how that happens under faults. The keys of a node are a text file in its directory.
 */
final class SimulatedGroup implements Deployment, AutoCloseable {
    private final Map<Machine, SimulatedMember> running = new LinkedHashMap<>();
    private Machine primary;
    private String archivedSettings;
    private List<String> archivedKeys;

    private static boolean hasJoined(Machine machine) {
        return Files.exists(machine.data().resolve("group.conf"));
    }

    private static List<String> keys(Machine machine) throws IOException {
        Path file = machine.data().resolve("keys");
        return Files.exists(file) ? Files.readAllLines(file) : List.of();
    }

    private static void keys(Machine machine, List<String> keys) throws IOException {
        if (!keys.equals(keys(machine))) {
            Files.write(machine.data().resolve("keys"), keys);
        }
    }

    @Override
    public void start(Machine machine, boolean isInGroup) throws IOException {
        startWith(machine, isInGroup);
    }

    @Override
    public void startWithPassword(Machine machine, String password) throws IOException {
        startWith(machine, false, "--requirepass", password);
    }

    void startWith(Machine machine, boolean isInGroup, String... options) throws IOException {
        SimulatedMember member = new SimulatedMember(machine, isInGroup, isInGroup && hasJoined(machine), options);
        assertNull(running.put(machine, member));
        member.configuration.hasJoinedGroup(() -> hasJoined(machine));
        if (!hasJoined(machine)
                && !member.configuration.text(Directives.REPLICAOF).isEmpty()) {
            keys(machine, List.of()); // a full resync from an empty node
        }
    }

    @Override
    public void stop(Machine machine) {
        running.remove(machine).close();
    }

    @Override
    public void createGroup() throws IOException {
        if (running.keySet().stream().noneMatch(SimulatedGroup::hasJoined)) {
            primary = running.keySet().iterator().next();
            for (Machine machine : running.keySet()) {
                primary = keys(machine).isEmpty() ? primary : machine;
            }
            running.get(primary).createGroup();
        }
        for (Machine machine : running.keySet()) {
            Files.writeString(machine.data().resolve("group.conf"), "");
        }
        settle();
    }

    @Override
    public void remove(Machine machine) {
        assertFalse(running.containsKey(machine));
    }

    /** The simulation has no bus, and therefore no record of a removal. */
    @Override
    public boolean admitsAfterRemoval(Machine machine, String user, String password) {
        stop(machine);
        return false;
    }

    @Override
    public void handOver(Machine successor) throws IOException {
        settle();
        primary = successor;
        settle();
    }

    @Override
    public void losePrimary(Machine successor) throws IOException {
        stop(primary);
        primary = successor;
        settle();
    }

    @Override
    public boolean changePassword(String user, String password) {
        return false;
    }

    @Override
    public Machine primary() {
        return primary;
    }

    @Override
    public void settle() throws IOException {
        if (!hasJoined(primary)) {
            return;
        }
        long definitions = running.values().stream()
                .map(member -> member.settings.live.values(Setting.Kind.USER))
                .distinct()
                .count();
        String text = running.get(primary).lead(definitions == 1);
        for (Machine machine : running.keySet()) {
            SimulatedMember member = running.get(machine);
            member.configuration.note(Directives.REPLICAOF, machine.equals(primary) ? "" : address(primary));
            if (!machine.equals(primary)) {
                if (text != null) {
                    member.receive(text);
                }
                keys(machine, keys(primary));
            }
        }
    }

    @Override
    public String reply(Machine machine, String command) throws IOException {
        List<String> words = List.of(command.split(" ", -1));
        if (words.get(0).equals("KEYS")) {
            return keys(machine).toString();
        }
        if (words.get(0).equals("SET")) {
            keys(
                    machine,
                    Stream.concat(keys(machine).stream(), Stream.of(words.get(1)))
                            .toList());
            return "OK";
        }
        try {
            return running.get(machine).reply(words, machine.equals(primary));
        } catch (CommandException e) {
            return e.getMessage();
        }
    }

    @Override
    public boolean admits(Machine machine, String user, String password) {
        return running.get(machine).admits(user, password);
    }

    @Override
    public String address(Machine machine) {
        return "127.0.0.1 0";
    }

    @Override
    public void backUp(Machine machine) throws IOException {
        archivedSettings = running.get(machine).settings.archiveText(true);
        archivedKeys = keys(machine);
    }

    @Override
    public void restore(Machine machine) throws IOException {
        restoreAsReplica(machine);
        new RestoreMark(machine.data()).create();
    }

    @Override
    public void restoreAsReplica(Machine machine) throws IOException {
        Files.createDirectories(machine.data());
        if (archivedSettings != null) {
            Files.writeString(machine.settingsFile(), archivedSettings);
        }
        keys(machine, archivedKeys);
    }

    @Override
    public void close() {
        running.values().forEach(SimulatedMember::close);
    }
}
