package io.cairn.server.cluster.settings;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.testing.RotatedArguments;
import io.cairn.testing.Seeded;
import io.cairn.testing.nodes.LoginSetup;
import io.cairn.testing.nodes.PreviousRelease;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * After any sequence of the manual's procedures, a group has the keys, the logins and the settings of one server. Most
 * sequences run on simulated members, which have real files but no engine.
 */
class ProcedureSequencesIT {
    @TempDir
    Path home;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private RealGroup real(Program program) {
        return new RealGroup(testbed, program, home.resolve("backup"));
    }

    private static LoginSetup draw(Random random) {
        return new LoginSetup(random.nextBoolean(), random.nextInt(3) > 0, random.nextInt(4) > 0);
    }

    @Seeded(runs = 80, longRuns = 2000)
    @RotatedArguments(oneIn = 2)
    void inTheSimulation(long seed) throws IOException {
        Random random = new Random(seed);
        try (SimulatedGroup group = new SimulatedGroup()) {
            new Procedures(group, random, home, draw(random), random.nextInt(3) == 0).run(2);
        }
    }

    @Seeded(runs = 1, longRuns = 20)
    @Tag("full")
    void onServersWithTheFilesOfRelease13(long seed) throws IOException {
        new Procedures(real(Program.IN_PROCESS), new Random(seed), home, new LoginSetup(true, true, true), true).run(1);
    }

    @ParameterizedTest
    @MethodSource("io.cairn.testing.nodes.LoginSetup#all")
    @Tag("full")
    void onServersWithEachSetup(LoginSetup setup) throws IOException {
        new Procedures(real(Program.IN_PROCESS), new Random(LoginSetup.all().indexOf(setup)), home, setup, false)
                .run(1);
    }

    @Seeded(runs = 1, longRuns = 10)
    @Tag("full")
    void onProcesses(long seed) throws IOException {
        Random random = new Random(seed);
        new Procedures(real(Program.CAIRN), random, home, draw(random), random.nextBoolean()).run(1);
    }

    private List<Machine> create(RealGroup group) throws IOException {
        List<Machine> machines = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            machines.add(new Machine(home.resolve("node" + i), true).install());
            group.start(machines.get(i), true);
        }
        group.createGroup();
        return machines;
    }

    @Test
    @Tag("full")
    void sharesWithThePreviousReleaseDuringAnUpgrade() throws IOException {
        RealGroup group = real(PreviousRelease.program());
        List<Machine> machines = create(group);
        OneServer model = new OneServer();
        model.directive = "7";
        model.keys.add("key");
        model.set("former", null);
        for (String command : List.of("SET key 1", "CONFIG SET slowlog-max-len 7", "ACL DELUSER former", "ACL SAVE")) {
            group.run(group.primary(), command);
        }
        group.program(Program.IN_PROCESS);
        Collections.reverse(machines);
        for (Machine upgraded : machines) {
            group.run(upgraded, "CONFIG REWRITE");
            group.restart(upgraded);
            for (String password : List.of(upgraded + "-follows", upgraded + "-leads")) {
                group.run(group.primary(), "ACL SETUSER app resetpass >" + password);
                model.set("app", password);
                group.handOver(upgraded);
                for (Machine machine : machines) {
                    model.check(group, machine);
                }
            }
        }
        group.node(group.primary()).awaitReply("group_settings_format:2", "INFO", "cluster");
        group.run(group.primary(), "ACL SAVE");
        group.handOver(machines.get(0));
        group.run(group.primary(), "ACL LOAD");
        for (Machine machine : machines) {
            group.restart(machine);
            model.check(group, machine);
        }
    }

    /** The group is created by this release, so it has seeded directives, and its files are stale. */
    @Test
    @Tag("full")
    void sharesWithThePreviousReleaseDuringADowngrade() throws IOException {
        Program previous = PreviousRelease.program();
        RealGroup group = real(Program.IN_PROCESS);
        List<Machine> machines = create(group);
        OneServer model = new OneServer();
        model.directive = "7";
        model.keys.add("key");
        model.set("former", null);
        for (String command : List.of("SET key 1", "CONFIG SET slowlog-max-len 7", "ACL DELUSER former")) {
            group.run(group.primary(), command);
        }
        // These are the steps of the manual: that release rejects the default of -1, and cannot log in.
        group.run(group.primary(), "CONFIG SET wal-retention-seconds 604800");
        for (Machine machine : machines) {
            group.run(machine, "CONFIG SET cluster-bus-port-protected-mode no");
        }
        Collections.reverse(machines);
        for (Program program : List.of(previous, Program.IN_PROCESS)) {
            group.program(program);
            for (Machine replaced : machines) {
                group.restart(replaced);
                String password = "p" + model.users.hashCode();
                group.run(group.primary(), "ACL SETUSER app resetpass >" + password);
                model.set("app", password);
                group.handOver(replaced);
                for (Machine machine : machines) {
                    model.check(group, machine);
                    assertFalse(group.reply(machine, "INFO health").matches("(?s).*code=settings_(rej|con|not).*"));
                }
            }
        }
    }
}
