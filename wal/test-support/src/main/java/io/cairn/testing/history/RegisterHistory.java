package io.cairn.testing.history;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Records what concurrent clients ask of registers and what they are told. Its times are a counter, so no clock affects
 * the check. Each key is checked separately, which suffices because linearizability is a local property.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RegisterHistory {
    /** A request that has been sent. Its outcome is unknown until one of these methods is called. */
    public final class Call {
        private final Request request;
        private final long sent = ++time;

        private Call(Request request) {
            this.request = request;
        }

        /** Records the value that a read returned. */
        public void read(@Nullable String value) {
            answered(this, value, false);
        }

        /** Records whether a write or a compare-and-set stored its value. */
        public void stored(boolean hasStored) {
            answered(this, null, hasStored);
        }

        /** Records an error reply, which promises that the request had no effect. */
        public void refused() {
            synchronized (RegisterHistory.this) {
                unanswered.remove(this);
            }
        }
    }

    private final List<Operation> answered = new ArrayList<>();
    private final Set<Call> unanswered = new LinkedHashSet<>();
    private long time;

    /** Records a request. Call it before the request is sent. */
    public synchronized Call begin(Request request) {
        Call call = new Call(request);
        unanswered.add(call);
        return call;
    }

    private synchronized void answered(Call call, @Nullable String seen, boolean hasStored) {
        unanswered.remove(call);
        answered.add(new Operation(call.request, call.sent, ++time, seen, hasStored));
    }

    /** The answered operations, and the unanswered ones that can have an effect. */
    synchronized List<Operation> operations() {
        List<Operation> all = new ArrayList<>(answered);
        unanswered.stream()
                .filter(call -> call.request.kind() != Request.Kind.READ)
                .forEach(call -> all.add(new Operation(call.request, call.sent, Operation.NEVER, null, true)));
        return all;
    }

    /** Describes, for each key whose history is not linearizable, the first reply that no order explains. */
    public List<String> violations() {
        Map<String, List<Operation>> byKey = new TreeMap<>();
        for (Operation operation : operations()) {
            byKey.computeIfAbsent(operation.request().key(), key -> new ArrayList<>())
                    .add(operation);
        }
        return byKey.values().stream()
                .map(Linearizability::firstViolation)
                .filter(Objects::nonNull)
                .map(Operation::toString)
                .toList();
    }

    /** Returns the number of reads that were answered. */
    public synchronized long reads() {
        return answered.stream()
                .filter(operation -> operation.request().kind() == Request.Kind.READ)
                .count();
    }

    @Override
    public synchronized String toString() {
        long stored = answered.stream().filter(Operation::hasStored).count();
        return "reads=" + reads() + " writes=" + stored + " failed_compares=" + (answered.size() - reads() - stored)
                + " unknown_writes=" + (operations().size() - answered.size());
    }
}
