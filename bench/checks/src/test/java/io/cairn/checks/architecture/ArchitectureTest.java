package io.cairn.checks.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.Location;
import io.cairn.engine.keyspace.batch.BatchMode;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.lock.KeyspaceLock;
import io.cairn.engine.keyspace.lock.StripeQueue;
import io.cairn.engine.keyspace.lock.Stripes;
import io.cairn.engine.keyspace.state.Commit;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.replay.CommandApplier;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Clock;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.Path;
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
        PLATFORM(),
        WAL("net.jpountz.."),
        ENGINE(
                "org.rocksdb..",
                "net.jpountz..",
                "com.github.luben.zstd..",
                "com.dynatrace.hash4j..",
                "tools.jackson.core..",
                "com.sun.management.."),
        SNAPSHOT("net.jpountz.."),
        REPLICATION("net.jpountz.."),
        SERVER(
                "io.netty..",
                "ch.qos.logback..",
                "net.jpountz..",
                "com.dynatrace.hash4j..",
                "com.google.re2j..",
                "com.google.crypto.tink..",
                "org.apache.lucene..",
                "org.tartarus.snowball..",
                "picocli..",
                "tools.jackson.core..",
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
                "org.objectweb.asm..",
                "jdk.jfr..",
                "com.sun.tools.attach..",
                "org.HdrHistogram..",
                "org.apache.lucene..",
                "org.tartarus.snowball..",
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
            new Arrow("engine.budget"),
            new Arrow("engine.entry"),
            new Arrow("engine.resp"),
            new Arrow("engine.rows"),
            new Arrow("engine.rows.aio"),
            new Arrow("engine.rows.buffer", "engine.rows"),
            new Arrow("engine.rows.bulk", "engine.rows", "engine.rows.buffer", "engine.rows.rocks"),
            new Arrow("engine.rows.cache", "engine.budget", "engine.rows"),
            new Arrow(
                    "engine.rows.cold",
                    "engine.budget",
                    "engine.rows",
                    "engine.rows.aio",
                    "engine.rows.buffer",
                    "engine.rows.cache",
                    "engine.rows.rocks",
                    "engine.rows.sst"),
            new Arrow("engine.rows.compaction", "engine.rows", "engine.rows.buffer", "engine.rows.rocks"),
            new Arrow(
                    "engine.rows.disk",
                    "engine.budget",
                    "engine.rows",
                    "engine.rows.buffer",
                    "engine.rows.bulk",
                    "engine.rows.cache",
                    "engine.rows.cold",
                    "engine.rows.compaction",
                    "engine.rows.rocks"),
            new Arrow("engine.rows.memory", "engine.rows"),
            new Arrow(
                    "engine.rows.rocks",
                    "engine.budget",
                    "engine.rows",
                    "engine.rows.aio",
                    "engine.rows.buffer",
                    "engine.rows.sst"),
            new Arrow("engine.rows.sst"),
            new Arrow("engine.keyspace", "engine.entry", "engine.rows"),
            new Arrow("engine.keyspace.lock", "engine.rows"),
            new Arrow("engine.keyspace.event", "engine.keyspace", "engine.rows"),
            new Arrow("engine.keyspace.hint", "engine.entry", "engine.keyspace", "engine.rows"),
            new Arrow(
                    "engine.keyspace.state",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.hint",
                    "engine.resp",
                    "engine.rows"),
            new Arrow("engine.keyspace.ack", "engine.keyspace", "engine.keyspace.state"),
            new Arrow(
                    "engine.keyspace.batch",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.ack",
                    "engine.keyspace.event",
                    "engine.keyspace.hint",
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
                    "engine.types.spi",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.rows",
                    "engine.types.element"),
            new Arrow(
                    "engine.types.*",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.keyspace.state",
                    "engine.rows"),
            new Arrow(
                    "engine.types",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.keyspace.state",
                    "engine.rows",
                    "engine.types.*"),
            new Arrow(
                    "engine.replay",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.ack",
                    "engine.keyspace.batch",
                    "engine.keyspace.hint",
                    "engine.keyspace.state",
                    "engine.resp",
                    "engine.rows",
                    "engine.types"),
            new Arrow(
                    "engine.directory",
                    "engine.budget",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.keyspace.hint",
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
                    "engine.types.spi",
                    "engine.types.string"),
            new Arrow(
                    "engine.task", "engine.keyspace", "engine.keyspace.batch", "engine.keyspace.state", "engine.rows"),
            new Arrow(
                    "engine.eviction",
                    "engine.budget",
                    "engine.directory",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.keyspace.event",
                    "engine.keyspace.state",
                    "engine.rows",
                    "engine.task",
                    "engine.types"),
            new Arrow(
                    "engine.purge",
                    "engine.directory",
                    "engine.inspect",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.keyspace.hint",
                    "engine.keyspace.state",
                    "engine.rows",
                    "engine.task",
                    "engine.types",
                    "engine.types.spi"),
            new Arrow(
                    "engine.maintenance",
                    "engine.budget",
                    "engine.directory",
                    "engine.eviction",
                    "engine.purge",
                    "engine.task",
                    "engine.inspect",
                    "engine.keyspace",
                    "engine.keyspace.batch",
                    "engine.keyspace.event",
                    "engine.keyspace.hint",
                    "engine.keyspace.state",
                    "engine.rows",
                    "engine.types",
                    "engine.types.hash",
                    "engine.types.spi"),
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
                    "engine.sizing",
                    "engine.directory",
                    "engine.entry",
                    "engine.keyspace",
                    "engine.keyspace.state",
                    "engine.rows",
                    "engine.types"),
            new Arrow(
                    "engine.inspect",
                    "engine.directory",
                    "engine.entry",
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
            new Arrow("server.cluster.login"),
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
     * The permitted dependency cycles within a package, each with its reason. Their classes form one component. If a
     * class needs only a constant or an exception of another, move that to a class of its own instead.
     */
    private static final List<PermittedCycle> CYCLES = List.of(
            new PermittedCycle(
                    "the components of a batch call back into it",
                    "engine.keyspace.batch",
                    "BatchNeeds",
                    "CommandBatch",
                    "CommittableBatch",
                    "HeapReservation",
                    "Isolation",
                    "KeyWalk",
                    "RowAccess",
                    "WholeDatabases"),
            new PermittedCycle(
                    "the range cache, its shards, entries and cursors share one data structure",
                    "engine.rows.cache",
                    "CachedRange",
                    "CollectionRanges",
                    "RangeCache",
                    "RangeCursor",
                    "RangeShard"),
            new PermittedCycle(
                    "the store creates checkpoints and cursors, which read its tables",
                    "engine.rows.memory",
                    "MemoryCheckpoint",
                    "MemoryCursor",
                    "MemoryRowStore"),
            new PermittedCycle(
                    "the database creates cursors, which use its native handles",
                    "engine.rows.rocks",
                    "FileMergeCursor",
                    "RocksCursor",
                    "RocksDatabase",
                    "SstKeys"),
            new PermittedCycle(
                    "elements are decoded with the row layout, which passes them to visitors",
                    "engine.types.element",
                    "Element",
                    "ElementRows",
                    "ElementVisitor"),
            new PermittedCycle(
                    "a data type delegates to its encodings, editors and loader, which share its row format",
                    "engine.types.list",
                    "ListBlocks",
                    "ListLoader",
                    "ListRows",
                    "Lists",
                    "PackedList"),
            new PermittedCycle(
                    "a data type delegates to its encodings, editors and loader, which share its row format",
                    "engine.types.set",
                    "SetBuilder",
                    "SetEdit",
                    "Sets"),
            new PermittedCycle(
                    "a data type delegates to its encodings, editors and loader, which share its row format",
                    "engine.types.zset",
                    "SortedSetEdit",
                    "SortedSetFront",
                    "SortedSetLoader",
                    "SortedSets"),
            new PermittedCycle(
                    "a stream creates its consumer groups and its trimming state, which update its rows",
                    "engine.types.stream",
                    "StoredStream",
                    "StreamFront",
                    "StreamGroup"),
            new PermittedCycle(
                    "the index calls the rebalancer, which rewrites its nodes",
                    "engine.types.zset",
                    "ScoreIndex",
                    "ScoreIndexRebalancer"),
            new PermittedCycle(
                    "feeds report acknowledgements to their registry, which the waiting clients query",
                    "replication.primary",
                    "AckWaiters",
                    "ReplicaFeed",
                    "ReplicaFeeds"),
            new PermittedCycle(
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
            new PermittedCycle(
                    "the interface has the factory for its two implementations",
                    "replication.replica",
                    "DirectStream",
                    "LinkStream",
                    "LoggedStream"),
            new PermittedCycle("an entry removes itself from its registry", "server.blocking", "Waiter", "Waiters"),
            new PermittedCycle(
                    "a node owns its links, and a link identifies its node",
                    "server.cluster.node",
                    "Link",
                    "KnownNode"),
            new PermittedCycle(
                    "a call creates a block request, which is retried with a new call",
                    "server.command",
                    "BlockRequest",
                    "Call"),
            new PermittedCycle(
                    "points and geohash cells convert to each other", "server.command.geo", "GeoCell", "Point"),
            new PermittedCycle(
                    "an account is a handle on the budget that grants it",
                    "platform.heap",
                    "HeapAccount",
                    "HeapBudget"),
            new PermittedCycle(
                    "per-client reservations update the budget that grants them",
                    "server.heap",
                    "ClientBudget",
                    "HeapShare",
                    "UnreservedUsage"),
            new PermittedCycle(
                    "the dense and sparse encodings convert to each other",
                    "server.command.hyperloglog",
                    "Sketch",
                    "SparseRegisters"),
            new PermittedCycle(
                    "the values, functions and call frames of an interpreter are mutually recursive",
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
            new PermittedCycle(
                    "the library calls its encoder and decoder, which read its settings",
                    "server.lua",
                    "JsonDecoder",
                    "JsonEncoder",
                    "JsonLibrary"),
            new PermittedCycle(
                    "an event loop drives its connections, whose components schedule work on it",
                    "server.net",
                    "ClientRun",
                    "Connection",
                    "Loop",
                    "PushDelivery",
                    "SocketFlow"),
            new PermittedCycle(
                    "the sandbox registers the API functions, which read its state",
                    "server.script",
                    "ApiFunctions",
                    "Sandbox"),
            new PermittedCycle(
                    "functions and scripts share one execution path", "server.script", "Functions", "Scripts"),
            new PermittedCycle(
                    "a session owns its tracking state, to which commits send invalidations",
                    "server.session",
                    "Committer",
                    "Session",
                    "Tracking"),
            new PermittedCycle(
                    "the RDB writer delegates streams to a class that uses its primitives",
                    "snapshot.rdb",
                    "RdbWriter",
                    "StreamWriter"),
            new PermittedCycle(
                    "the WAL creates its opener, timestamp index and readers, which access its segments",
                    "wal",
                    "WalOpener",
                    "RecordClock",
                    "Wal",
                    "WalReader"),
            new PermittedCycle("an entry removes itself from its registry", "wal", "Pin", "Pins"),
            new PermittedCycle(
                    "the restore creates the filter, which reports expiring fields to it",
                    "engine.offline",
                    "DirectoryRestore",
                    "ExpiringFieldFilter"),
            new PermittedCycle(
                    "an entry removes itself from its registry", "server.tls", "Handshakes", "IncomingHandshake"),
            new PermittedCycle(
                    "the TLS configuration creates handlers, which read its current settings",
                    "server.tls",
                    "OutgoingHandshake",
                    "PlaintextPortGuard",
                    "Tls"));

    private record PermittedCycle(String why, String directory, String... classes) {
        DependencyCycles.Cycle cycle() {
            return new DependencyCycles.Cycle(directory, Set.of(classes));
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

    @Test
    void onlyOneClassOfTheServerRefersToSearch() {
        noClasses()
                .that()
                .resideOutsideOfPackages("io.cairn.server.search..", Module.BENCH.packages())
                .and()
                .haveNameNotMatching("io.cairn.server.SearchModule.*")
                .and()
                .haveNameNotMatching("io.cairn.server.rdb.report.IndexEstimate.*") // only tools load it
                .should()
                .dependOnClassesThat(resideInAnyPackage("io.cairn.server.search..", "org.apache.lucene.."))
                .because("a server without an index loads none of these classes")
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

    /**
     * A slot import executes another node's commands as its own writes, in batches that never leave that mode. An executor
     * may delegate to another, and {@code FileLoad} executes SCRIPT LOAD by itself, which accesses no data.
     */
    @Test
    void replayGetsItsModeInOnePlace() {
        noClasses()
                .that()
                .resideOutsideOfPackages("io.cairn.server.cluster.moves", "io.cairn.bench.micro")
                .and()
                .doNotBelongToAnyOf(CommandApplier.class)
                .and()
                .areNotAssignableTo(CommandExecutor.class)
                .and()
                .doNotHaveSimpleName("FileLoad")
                .should()
                .callMethod(BatchMode.class, "streaming", boolean.class)
                .orShould()
                .callMethod(CommandExecutor.class, "execute", CommandBatch.class, int.class, byte[][].class)
                .because("a caller that forgets streaming mode lets keys expire that its primary has kept")
                .check(CLASSES);
    }

    @Test
    void dataTypesDoNotDependOnEachOther() {
        slices().matching("io.cairn.engine.types.(*)..")
                .should()
                .notDependOnEachOther()
                .ignoreDependency(DescribedPredicate.alwaysTrue(), resideInAnyPackage("..types.element", "..types.spi"))
                .check(CLASSES);
    }

    /** Commands that manage the server or a connection, such as SHUTDOWN and CLIENT TRACKING, are exempt. */
    @Test
    void dataCommandsAndTypesSeeOnlyDataAccess() {
        noClasses()
                .that()
                .resideInAnyPackage("io.cairn.engine.types..", "io.cairn.server.command..")
                .and()
                .resideOutsideOfPackages("io.cairn.server.command.admin", "io.cairn.server.command.connection")
                .and()
                .doNotHaveSimpleName("ElementToucher") // warms the CPU caches for an event loop, outside any batch
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(CommittableBatch.class, EngineContext.class, Keyspace.class)
                .because("the owner of a batch begins and commits it")
                .check(CLASSES);
        noMethods()
                .that()
                .areDeclaredIn(CommandBatch.class)
                .and()
                .arePublic()
                .should()
                .haveRawReturnType(belongToAnyOf(CommittableBatch.class, EngineContext.class, Keyspace.class))
                .orShould()
                .haveNameMatching("begin.*|commit|abandon|rollback")
                .check(CLASSES);
    }

    /** A dependency on a parent package or on a subpackage counts like any other. */
    @Test
    void packagesHaveNoCycles() {
        slices().matching("io.cairn.(**)").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void classesOfAPackageFormNoNewCycles() {
        List<DependencyCycles.Cycle> found = DependencyCycles.of(CLASSES);
        List<DependencyCycles.Cycle> known =
                CYCLES.stream().map(PermittedCycle::cycle).toList();
        assertEquals(
                List.of(),
                found.stream()
                        .filter(cycle -> known.stream().noneMatch(cycle::isWithin))
                        .toList(),
                "new cycles");
        assertEquals(
                List.of(),
                known.stream()
                        .filter(cycle -> found.stream().noneMatch(other -> other.isWithin(cycle)))
                        .toList(),
                "these cycles no longer exist: remove them from the table");
    }

    @Test
    void nothingBelowTheServerTouchesSockets() {
        noClasses()
                .that()
                .resideInAnyPackage(
                        Module.PLATFORM.packages(),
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
                .resideOutsideOfPackages(Module.BENCH.packages(), "io.cairn.platform.time")
                .and()
                .haveNameNotMatching(
                        ".*\\.(Server|Instance.*|BackupTool|RdbCommand|LogCommand.*|EngineOptions|EngineSettings)")
                .and()
                .haveNameNotMatching(
                        ".*\\.(RestoredData|FileCommands|ProgressLine)") // for tools that run without a server
                .and()
                .haveNameNotMatching(".*\\.Certificates") // must agree with the TLS providers
                .should()
                .accessField(Clock.class, "SYSTEM")
                .because("a node has one clock, which tests replace")
                .check(CLASSES);
    }

    /** The exceptions rename directories, or large files that they write in parts. */
    @Test
    void smallFilesAreReplacedInOnePlace() {
        noClasses()
                .that()
                .resideOutsideOfPackages(
                        Module.BENCH.packages(), "io.cairn.platform.files", "io.cairn.engine.directory")
                .and()
                .haveNameNotMatching(
                        ".*\\.(KeyFilterFile|ClassArchive|PartBuilder|DirectoryStorage|JavaCommand|ExportCommand|RdbFile)\\b.*")
                .should()
                .callMethod(Files.class, "move", Path.class, Path.class, CopyOption[].class)
                .because("StateFile syncs and renames in the order that survives a power failure")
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
                .filter(name -> !packages.contains(name.replace(".*", "")))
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
