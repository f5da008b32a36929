package io.cairn.checks.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.Location;
import io.cairn.engine.keyspace.lock.KeyspaceLock;
import io.cairn.engine.keyspace.lock.StripeQueue;
import io.cairn.engine.keyspace.lock.Stripes;
import io.cairn.engine.keyspace.state.Commit;
import io.cairn.wal.Threads;
import io.cairn.wal.time.Clock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Lists every allowed dependency between modules, packages and libraries. A new library or dependency needs a line in
 * one of these tables, so that it cannot be added by accident.
 */
class ArchitectureTest {
    /** The modules in their line, each with the libraries that it may use; it sees all modules before it. */
    private enum Module {
        WAL("net.jpountz.."),
        ENGINE("org.rocksdb..", "net.jpountz..", "com.sun.management.."),
        SNAPSHOT("net.jpountz.."),
        REPLICATION("net.jpountz.."),
        SERVER(
                "io.netty..",
                "ch.qos.logback..",
                "net.jpountz..",
                "com.dynatrace.hash4j..",
                "picocli..",
                "org.bouncycastle..",
                "software.amazon.awssdk..",
                "javax.crypto..",
                "javax.naming..",
                "javax.net.ssl..",
                "javax.security.auth.x500..",
                "javax.management..",
                "javax.xml.stream..",
                "jdk.net..",
                "com.sun.management.."),
        BENCH(
                "io.netty..",
                "org.openjdk.jmh..",
                "org.HdrHistogram..",
                "org.rocksdb..",
                "com.google.gson..",
                "picocli..",
                "redis.clients.jedis..",
                "com.sun.nio.file..",
                "com.sun.management..");

        private final List<String> libraries;

        Module(String... libraries) {
            this.libraries = List.of(libraries);
        }

        String packages() {
            return "io.cairn." + name().toLowerCase(Locale.ROOT) + "..";
        }

        String[] allowed() {
            List<String> allowed = new ArrayList<>(List.of("java..", "org.slf4j..", "org.jspecify.annotations.."));
            allowed.addAll(libraries);
            Arrays.stream(values()).limit(ordinal() + 1L).map(Module::packages).forEach(allowed::add);
            return allowed.toArray(String[]::new);
        }
    }

    /**
     * Arrows between the packages of one module: a package that stands here sees, of its own module, only itself and what
     * is listed. Names are relative to {@code io.cairn}.
     */
    private static final List<Arrow> ARROWS = List.of(
            new Arrow("engine.entry"),
            new Arrow("engine.resp"),
            new Arrow("engine.rows"),
            new Arrow("engine.rows.buffer", "engine.rows"),
            new Arrow("engine.rows.bulk", "engine.rows", "engine.rows.buffer", "engine.rows.rocks"),
            new Arrow("engine.rows.cache", "engine.rows"),
            new Arrow(
                    "engine.rows.disk",
                    "engine.rows",
                    "engine.rows.buffer",
                    "engine.rows.bulk",
                    "engine.rows.cache",
                    "engine.rows.rocks"),
            new Arrow("engine.rows.memory", "engine.rows"),
            new Arrow("engine.rows.rocks", "engine.rows", "engine.rows.buffer"),
            new Arrow("engine.keyspace", "engine.entry", "engine.rows"),
            new Arrow("engine.keyspace.lock", "engine.rows"),
            new Arrow("engine.keyspace.event", "engine.keyspace", "engine.rows"),
            new Arrow("engine.keyspace.state", "engine.entry", "engine.keyspace", "engine.resp", "engine.rows"),
            new Arrow("engine.keyspace.ack", "engine.keyspace", "engine.keyspace.state"),
            new Arrow(
                    "engine.keyspace.batch",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.ack",
                    "engine.keyspace.event",
                    "engine.keyspace.lock",
                    "engine.keyspace.state",
                    "engine.resp",
                    "engine.rows"),
            new Arrow(
                    "engine.types.element",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.keyspace.state",
                    "engine.rows"),
            new Arrow(
                    "engine.types.string",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.keyspace.state",
                    "engine.rows",
                    "engine.types.element"),
            new Arrow(
                    "engine.types.list",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.rows",
                    "engine.types.element"),
            new Arrow(
                    "engine.types.set",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.rows",
                    "engine.types.element"),
            new Arrow(
                    "engine.types.hash",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.rows",
                    "engine.types.element"),
            new Arrow(
                    "engine.types.zset",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.rows",
                    "engine.types.element"),
            new Arrow(
                    "engine.types.stream",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.rows",
                    "engine.types.element"),
            new Arrow(
                    "engine.types",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.keyspace.state",
                    "engine.rows",
                    "engine.types.element",
                    "engine.types.hash",
                    "engine.types.list",
                    "engine.types.set",
                    "engine.types.stream",
                    "engine.types.string",
                    "engine.types.zset"),
            new Arrow(
                    "engine.replay",
                    "engine.keyspace",
                    "engine.keyspace.ack",
                    "engine.keyspace.batch",
                    "engine.keyspace.state",
                    "engine.resp",
                    "engine.rows"),
            new Arrow(
                    "engine.directory",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.keyspace.state",
                    "engine.replay",
                    "engine.resp",
                    "engine.rows",
                    "engine.rows.bulk",
                    "engine.rows.disk",
                    "engine.rows.memory",
                    "engine.rows.rocks",
                    "engine.types",
                    "engine.types.element",
                    "engine.types.string"),
            new Arrow(
                    "engine.maintenance",
                    "engine.directory",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.keyspace.event",
                    "engine.keyspace.state",
                    "engine.rows",
                    "engine.types.hash"),
            new Arrow(
                    "engine.recovery",
                    "engine.directory",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.keyspace.state",
                    "engine.maintenance",
                    "engine.replay",
                    "engine.resp",
                    "engine.rows",
                    "engine.rows.memory"),
            new Arrow(
                    "engine.offline",
                    "engine.directory",
                    "engine.entry",
                    "engine.keyspace.batch",
                    "engine.keyspace.state",
                    "engine.maintenance",
                    "engine.rows",
                    "engine.types"),
            new Arrow(
                    "engine.salvage",
                    "engine.directory",
                    "engine.entry",
                    "engine.inspect",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.keyspace.state",
                    "engine.offline",
                    "engine.replay",
                    "engine.rows",
                    "engine.rows.rocks",
                    "engine.types"),
            new Arrow(
                    "engine.inspect",
                    "engine.directory",
                    "engine.keyspace",
                    "engine.keyspace.state",
                    "engine.rows",
                    "engine.rows.rocks",
                    "engine.types",
                    "engine.types.element"),
            new Arrow("snapshot.digest"),
            new Arrow("snapshot.chunk", "snapshot.rdb"),
            new Arrow("snapshot.rdb", "snapshot.digest"),
            new Arrow("replication.peer"),
            new Arrow("replication.primary", "replication.peer", "replication.quorum"),
            new Arrow("replication.quorum"),
            new Arrow("replication.replica", "replication.peer", "replication.quorum"),
            new Arrow("server.acl", "server.command", "server.config"),
            new Arrow("server.blocking", "server.command", "server.session"),
            new Arrow("server.cluster.bus", "server.cluster"),
            new Arrow("server.cluster.node", "server.cluster", "server.cluster.bus", "server.command"),
            new Arrow("server.command"),
            new Arrow("server.command.geo", "server.command", "server.command.sortedsets"),
            new Arrow("server.command.hashes", "server.command"),
            new Arrow("server.command.keys", "server.command"),
            new Arrow("server.command.lists", "server.command"),
            new Arrow("server.command.sets", "server.command"),
            new Arrow("server.command.sortedsets", "server.command"),
            new Arrow("server.command.strings", "server.command"),
            new Arrow("server.resp", "server.command"),
            new Arrow("server.session", "server.acl", "server.command"),
            new Arrow("server.stats"));

    private record Arrow(String from, String... to) {}

    /**
     * Classes of one package that need each other, and why they may: they are parts of one thing, which nobody reads or changes alone.
     * Where a class only wants another's constant or error, that belongs beside them instead.
     */
    private static final List<Together> CIRCLES = List.of(
            new Together(
                    "a batch's parts ask for the rest of it",
                    "engine.keyspace.batch",
                    "BatchNeeds",
                    "CommandBatch",
                    "HeapReservation",
                    "Isolation",
                    "KeyWalk",
                    "RowAccess",
                    "WholeDatabases"),
            new Together(
                    "the lock reports when a blocking batch has finished",
                    "engine.keyspace.lock",
                    "KeyspaceLock",
                    "BlockingBatch"),
            new Together(
                    "a cache of ranges and what it consists of",
                    "engine.rows.cache",
                    "CachedRange",
                    "CollectionRanges",
                    "RangeCache",
                    "RangeCursor",
                    "RangeShard"),
            new Together(
                    "a store, its checkpoints, and cursors over both",
                    "engine.rows.memory",
                    "MemoryCheckpoint",
                    "MemoryCursor",
                    "MemoryRowStore"),
            new Together(
                    "a database, and cursors over it",
                    "engine.rows.rocks",
                    "FileMergeCursor",
                    "RocksCursor",
                    "RocksDatabase",
                    "SstKeys"),
            new Together(
                    "an element lies in the rows' layout",
                    "engine.types.element",
                    "Element",
                    "ElementRows",
                    "ElementVisitor"),
            new Together(
                    "one type of values: its layouts, changes and loading",
                    "engine.types.list",
                    "ListBlocks",
                    "ListLoader",
                    "ListRows",
                    "Lists",
                    "PackedList"),
            new Together(
                    "one type of values: its layouts, changes and loading",
                    "engine.types.set",
                    "SetBuilder",
                    "SetEdit",
                    "Sets"),
            new Together(
                    "one type of values: its layouts, changes and loading",
                    "engine.types.zset",
                    "SortedSetEdit",
                    "SortedSetFront",
                    "SortedSetLoader",
                    "SortedSets"),
            new Together(
                    "one type of values: a stream, its groups and its front",
                    "engine.types.stream",
                    "StoredStream",
                    "StreamFront",
                    "StreamGroup"),
            new Together(
                    "a tree, and the part of it that balances",
                    "engine.types.zset",
                    "ScoreIndex",
                    "ScoreIndexRebalancer"),
            new Together(
                    "all replicas, each of them, and clients that wait for them",
                    "replication.primary",
                    "AckWaiters",
                    "ReplicaFeed",
                    "ReplicaFeeds"),
            new Together(
                    "the states of one state machine, each of which returns the next",
                    "replication.quorum",
                    "Disputed",
                    "Electing",
                    "Fetching",
                    "Leader",
                    "LeaderContext",
                    "LeaderState",
                    "Leading",
                    "Stopped",
                    "Ungrouped"),
            new Together(
                    "a stream chooses between its two kinds",
                    "replication.replica",
                    "DirectStream",
                    "LinkStream",
                    "LoggedStream"),
            new Together("all of them and one of them", "server.blocking", "Waiter", "Waiters"),
            new Together("a node and the connections to it", "server.cluster.node", "Link", "Member"),
            new Together("a call may wait, and goes on as a call", "server.command", "BlockRequest", "Call"),
            new Together("a point lies in a cell, which has a middle", "server.command.geo", "GeoCell", "Point"),
            new Together(
                    "all that clients have of the heap, and each one's share",
                    "server.heap",
                    "HeapBudget",
                    "HeapShare",
                    "UnreservedUsage"),
            new Together("a sketch and its older form", "server.command.hyperloglog", "Sketch", "SparseRegisters"),
            new Together(
                    "an interpreter: values, functions and calls are made of each other",
                    "server.lua",
                    "Arguments",
                    "Builtin",
                    "Closure",
                    "Compiler",
                    "Conversions",
                    "Coroutine",
                    "Frame",
                    "Globals",
                    "Lexer",
                    "Lua",
                    "LuaError",
                    "LuaTable",
                    "Memory",
                    "Operations",
                    "Parser",
                    "Proxy",
                    "StandardFunctions"),
            new Together("a library and its two directions", "server.lua", "JsonDecoder", "JsonEncoder", "JsonLibrary"),
            new Together(
                    "a client on its event loop, seen from the socket, from its requests, and from the turn of all clients",
                    "server.net",
                    "ClientRun",
                    "Connection",
                    "Loop",
                    "PushDelivery",
                    "SocketFlow"),
            new Together("what scripts see, some of which looks at it", "server.script", "ApiFunctions", "Sandbox"),
            new Together("functions run as scripts do", "server.script", "Functions", "Scripts"),
            new Together(
                    "a client, its cache, and the commits that tell it",
                    "server.session",
                    "Committer",
                    "Session",
                    "Tracking"),
            new Together("streams are the largest part of the format", "snapshot.rdb", "RdbWriter", "StreamWriter"),
            new Together(
                    "the log, and what opens, searches and reads it",
                    "wal",
                    "LogOpener",
                    "RecordClock",
                    "Wal",
                    "WalReader"),
            new Together("all of them and one of them", "wal", "Pin", "Pins"),
            new Together(
                    "a restore is told of fields that are due",
                    "engine.offline",
                    "DirectoryRestore",
                    "ExpiringFieldFilter"),
            new Together("all of them and one of them", "server.tls", "Handshakes", "IncomingHandshake"),
            new Together(
                    "the settings, and handlers that ask for them",
                    "server.tls",
                    "OutgoingHandshake",
                    "PlaintextPortGuard",
                    "Tls"));

    private record Together(String why, String directory, String... classes) {
        DependencyCycles.Circle circle() {
            return new DependencyCycles.Circle(directory, Set.of(classes));
        }
    }

    private static final JavaClasses CLASSES =
            new ClassFileImporter().withImportOption(ArchitectureTest::isMain).importPackages("io.cairn");

    @TestFactory
    Stream<DynamicTest> modulesUseOnlyAllowedDependencies() {
        return Arrays.stream(Module.values())
                .map(module -> DynamicTest.dynamicTest(
                        module.name(),
                        () -> classes()
                                .that()
                                .resideInAPackage(module.packages())
                                .should()
                                .onlyDependOnClassesThat(
                                        resideInAnyPackage(module.allowed()).or(primitivesAndArrays()))
                                .check(CLASSES)));
    }

    @TestFactory
    Stream<DynamicTest> packagesUseOnlyAllowedDependencies() {
        return ARROWS.stream()
                .map(arrow -> DynamicTest.dynamicTest(arrow.from(), () -> {
                    String module = "io.cairn." + arrow.from().split("\\.")[0] + "..";
                    List<String> allowed = new ArrayList<>(List.of("io.cairn." + arrow.from()));
                    Arrays.stream(arrow.to()).map(to -> "io.cairn." + to).forEach(allowed::add);
                    classes()
                            .that()
                            .resideInAPackage("io.cairn." + arrow.from())
                            .should()
                            .onlyDependOnClassesThat(not(resideInAPackage(module))
                                    .or(resideInAnyPackage(allowed.toArray(String[]::new))))
                            .check(CLASSES);
                }));
    }

    @Test
    void commandsTouchNoChannel() {
        noClasses()
                .that()
                .resideInAnyPackage("io.cairn.server.command..", "io.cairn.server.config..", "io.cairn.server.stats..")
                .should()
                .dependOnClassesThat(resideInAPackage("io.netty.."))
                .because("handlers take arguments and return a reply")
                .check(CLASSES);
    }

    /** These classes are public only because the subpackages of the keyspace share them. */
    @Test
    void onlyTheKeyspaceLocksAndCommits() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.cairn.engine.keyspace..")
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(KeyspaceLock.class, Stripes.class, StripeQueue.class, Commit.class)
                .because("all other code locks and commits through a batch")
                .check(CLASSES);
    }

    /** A dependency on a parent package or on a subpackage counts like any other. */
    @Test
    void packagesHaveNoCycles() {
        slices().matching("io.cairn.(**)").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void classesOfAPackageFormNoNewCycles() {
        List<DependencyCycles.Circle> found = DependencyCycles.of(CLASSES);
        List<DependencyCycles.Circle> known =
                CIRCLES.stream().map(Together::circle).toList();
        assertEquals(
                List.of(),
                found.stream()
                        .filter(circle -> known.stream().noneMatch(circle::isWithin))
                        .toList(),
                "new circles");
        assertEquals(
                List.of(),
                known.stream()
                        .filter(circle -> found.stream().noneMatch(other -> other.isWithin(circle)))
                        .toList(),
                "no circles any more: take them out of the table");
    }

    @Test
    void nothingBelowTheServerTouchesSockets() {
        noClasses()
                .that()
                .resideInAnyPackage(
                        Module.WAL.packages(),
                        Module.ENGINE.packages(),
                        Module.SNAPSHOT.packages(),
                        Module.REPLICATION.packages())
                .should()
                .dependOnClassesThat(resideInAPackage("java.net..")
                        .or(JavaClass.Predicates.simpleNameContaining("SocketChannel"))
                        .or(JavaClass.Predicates.simpleName("Selector")))
                .because("bytes reach these modules through ports, so that a whole cluster can be simulated")
                .check(CLASSES);
    }

    /** The build forbids direct reads of the system clocks, and this closes the way around that rule. */
    @Test
    void onlyEntryPointsNameTheSystemClock() {
        noClasses()
                .that()
                .resideOutsideOfPackages(Module.BENCH.packages(), "io.cairn.wal.time")
                .and()
                .haveNameNotMatching(".*\\.(Server|BackupTool|LogCommand.*|EngineOptions|EngineSettings)")
                .and()
                .haveNameNotMatching(".*\\.(RestoredData|FileCommands)") // for tools that run without a server
                .and()
                .haveNameNotMatching(".*\\.Certificates") // must agree with the TLS providers
                .should()
                .accessField(Clock.class, "SYSTEM")
                .because("a node has one clock, which tests replace")
                .check(CLASSES);
    }

    /** The two exceptions need a thread group of their own and a subclass. */
    @Test
    void threadsAreCreatedInOnePlace() {
        noClasses()
                .that()
                .resideOutsideOfPackage(Module.BENCH.packages())
                .and()
                .doNotHaveFullyQualifiedName(Threads.class.getName())
                .and()
                .haveNameNotMatching(".*\\.(Lifecycle|ElasticPool\\$PoolThread)")
                .should()
                .callConstructorWhere(DescribedPredicate.describe(
                        "the class is Thread", call -> call.getTargetOwner().isEquivalentTo(Thread.class)))
                .because("Threads gives every thread a name")
                .check(CLASSES);
    }

    @Test
    void walAndReplicationNeitherSleepNorCreateRandomness() {
        noClasses()
                .that()
                .resideInAnyPackage(Module.WAL.packages(), Module.REPLICATION.packages())
                .should()
                .callMethod(Math.class, "random")
                .orShould()
                .callMethod(Thread.class, "sleep", long.class)
                .orShould()
                .callConstructor(Random.class)
                .orShould()
                .dependOnClassesThat(resideInAPackage("java.security.."))
                .orShould()
                .dependOnClassesThat(JavaClass.Predicates.simpleName("ThreadLocalRandom"))
                .because("they take clock and random as parameters, so that a simulation can repeat itself")
                .check(CLASSES);
    }

    /** A table that no longer matches the code would pass anything; so would an importer that found nothing. */
    @Test
    void ruleTablesNameOnlyExistingPackages() {
        Set<String> packages =
                CLASSES.stream().map(JavaClass::getPackageName).collect(Collectors.toCollection(TreeSet::new));
        for (Module module : Module.values()) {
            String root = module.packages().replace("..", "");
            assertTrue(
                    packages.stream().anyMatch(name -> name.equals(root) || name.startsWith(root + ".")),
                    root + " is empty in " + packages);
        }
        List<String> unknown = ARROWS.stream()
                .flatMap(arrow -> Stream.concat(Stream.of(arrow.from()), Arrays.stream(arrow.to())))
                .map(name -> "io.cairn." + name)
                .filter(name -> !packages.contains(name))
                .toList();
        assertEquals(List.of(), unknown);
    }

    private static DescribedPredicate<JavaClass> primitivesAndArrays() {
        return DescribedPredicate.describe(
                "primitives and arrays of these", type -> type.isPrimitive() || type.isArray());
    }

    private static boolean isMain(Location location) {
        return !location.contains("/io/cairn/testing/")
                && !location.contains("-tests.jar")
                && !location.contains("/test-classes/")
                && !location.contains("/test-quick-classes/");
    }
}
