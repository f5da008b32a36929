package io.cairn.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.embedded.EmbeddedCairn;
import java.nio.file.Files;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests when the extension starts and closes its servers. */
@Tag("smoke")
class CairnExtensionIT {
    private static final Set<EmbeddedCairn> SERVERS = new HashSet<>();

    @AfterAll
    static void allServersAreClosed() {
        for (EmbeddedCairn server : SERVERS) {
            assertFalse(server.isRunning());
            assertFalse(Files.exists(server.directory()));
        }
    }

    /** JUnit creates such an instance before it calls the extension. */
    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    @ExtendWith(CairnExtension.class)
    class InConstructor {
        private final EmbeddedCairn first;

        InConstructor(EmbeddedCairn server) {
            first = server;
            SERVERS.add(server);
        }

        @Test
        void startsOnFirstUse(EmbeddedCairn server) {
            assertSame(first, server);
            assertTrue(server.isRunning());
        }
    }

    @Nested
    @ExtendWith(CairnExtension.class)
    class OnClass {
        private static EmbeddedCairn shared;

        @BeforeAll
        static void remember(EmbeddedCairn server) {
            shared = server;
            SERVERS.add(server);
        }

        @AfterAll
        static void outlivesNestedClass() {
            assertTrue(shared.isRunning());
        }

        @RepeatedTest(2)
        void testsShareServer(EmbeddedCairn server) {
            assertSame(shared, server);
            assertTrue(server.isRunning());
        }

        @Nested
        class Inner {
            @Test
            void nestedClassSharesServer(EmbeddedCairn server) {
                assertSame(shared, server);
            }
        }
    }

    @Nested
    class OnInstanceField {
        @RegisterExtension
        final CairnExtension cairn = new CairnExtension(EmbeddedCairn.builder().directive("engine", "memory"));

        @RepeatedTest(2)
        void eachTestGetsNewServer() {
            assertTrue(SERVERS.add(cairn.server()));
            assertEquals(1, SERVERS.stream().filter(EmbeddedCairn::isRunning).count());
        }
    }
}
