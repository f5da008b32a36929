package io.cairn.replication.peer;

import io.cairn.engine.resp.ProtocolException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What other subsystems of a node send to its replicas outside the WAL: named messages, which may be dropped, and one
 * {@link SharedDocument}, which may not. A replica announces a capability for each, so register them before it connects.
 *
 * <p><i>Thread-safe.</i>
 */
public final class StreamMessages {
    private final Map<String, Consumer<String>> handlers = new ConcurrentSkipListMap<>();
    private volatile @Nullable SharedDocument document;

    /** Creates a registry without messages and without a document. */
    public StreamMessages() {}

    /**
     * Accepts the messages of a name, which consists of lowercase letters and hyphens. The handler receives their text on
     * the link thread, and must not block.
     */
    public void handle(String name, Consumer<String> handler) {
        handlers.put(name, handler);
    }

    /** Sets the document that this node sends and accepts. */
    public void share(SharedDocument shared) {
        document = shared;
    }

    /** The document, or null if this node takes no part in sharing one. */
    public @Nullable SharedDocument document() {
        return document;
    }

    /** The capabilities that this node announces as a replica. */
    public List<String> capabilities() {
        List<String> all = new ArrayList<>();
        handlers.keySet().forEach(name -> all.add(Capabilities.MESSAGE + name));
        SharedDocument shared = document;
        if (shared != null) {
            all.add(Capabilities.SHARED_DOCUMENT);
            if (shared.isNeeded()) {
                all.add(Capabilities.NEEDS_DOCUMENT);
            }
        }
        return all;
    }

    /** Passes the text of a {@link SideMessage#NAMED} message to its handler, which must exist. */
    public void deliver(String text) {
        String[] parts = text.split(" ", 2);
        Consumer<String> handler = handlers.get(parts[0]);
        if (handler == null) {
            throw new ProtocolException("unexpected message from the primary");
        }
        handler.accept(parts.length > 1 ? parts[1] : "");
    }
}
