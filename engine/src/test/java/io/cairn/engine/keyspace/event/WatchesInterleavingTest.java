package io.cairn.engine.keyspace.event;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.interleaving.ModelCheck;
import java.util.List;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Validate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that a commit reaches every party that registered before it, while others register and leave. */
class WatchesInterleavingTest {
    private static final byte[] KEY = {'k'};

    @Test
    void commitNeverSkipsRegisteredWatcher() {
        new ModelCheck(2, 1, 2, 500).assertInvariants(Watchers.class);
    }

    @Test
    @Tag("full")
    void commitNeverSkipsRegisteredObserver() {
        new ModelCheck(2, 1, 1, 300).assertInvariants(Observers.class);
    }

    @Test
    @Tag("full")
    void everyPartyIsNotified() {
        new ModelCheck(2, 1, 6, 100).assertInvariants(Notifications.class);
    }

    /**
     * WATCH, client-side caching and MIGRATE register for single keys. The operation does not go on to notify, because
     * the interleavings of that loop would crowd out those of the registration.
     */
    public static final class Watchers {
        private final Watches watches = new Watches();

        @Operation
        public void watch() {
            Party party = new Party();
            watches.add(0, KEY, party);
            boolean skips = watches.none();
            watches.remove(0, KEY, party);
            assertFalse(skips, "a commit would skip the notifications");
        }

        @Validate
        public void commitsTakeTheShortcutAgain() {
            assertTrue(watches.none());
        }
    }

    /** Client-side caching in broadcast mode registers for all keys. */
    public static final class Observers {
        private final Watches watches = new Watches();

        @Operation
        public void observe() {
            Party party = new Party();
            watches.observe(party, true);
            boolean skips = watches.none();
            watches.ignore(party);
            assertFalse(skips, "a commit would skip the notifications");
        }

        @Validate
        public void commitsTakeTheShortcutAgain() {
            assertTrue(watches.none());
        }
    }

    /** Parties of all kinds come and go during the notifications. */
    public static final class Notifications {
        private final Watches watches = new Watches();

        @Operation
        public void watchAndWrite() {
            Party party = new Party();
            watches.add(0, KEY, party);
            watches.notifyChanges(0, KEY, Watches.Watcher::modified);
            watches.remove(0, KEY, party);
            assertTrue(party.isNotified, "the write was missed");
        }

        @Operation
        public void observeAndWrite() {
            Party party = new Party();
            watches.observe(party, true);
            watches.notifyKeys(List.of(KEY));
            watches.ignore(party);
            assertTrue(party.isNotified, "the write was missed");
        }
    }

    private static final class Party implements Watches.Watcher, Watches.Observer {
        private volatile boolean isNotified;

        @Override
        public void modified() {
            isNotified = true;
        }

        @Override
        public void modified(List<byte[]> keys) {
            isNotified = true;
        }

        @Override
        public void flushed() {
            isNotified = true;
        }
    }
}
