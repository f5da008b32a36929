package io.cairn.server.search.aggregate;

import io.cairn.server.search.schema.SearchErrors;
import io.cairn.server.search.view.Deadline;
import io.cairn.server.search.view.Heap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A step of a {@link Plan}. It is immutable, and starts a {@link Sink} for each run. */
sealed interface Step {
    /** Receives the rows of a step. */
    interface Sink {
        /** Returns false if no more rows are wanted. */
        boolean add(Row row);

        /** Follows the last row. */
        void end();
    }

    /** What the sinks of a run share. */
    final class Run {
        final Heap heap;
        final Deadline deadline;

        /** The number of rows that the last counting step has seen or made, or -1 if no step counts. */
        long total = -1;

        Run(Heap heap, Deadline deadline) {
            this.heap = heap;
            this.deadline = deadline;
        }
    }

    /** A sink that holds no rows. */
    abstract class Passing implements Sink {
        private final Sink next;

        Passing(Sink next) {
            this.next = next;
        }

        @Override
        public void end() {
            next.end();
        }
    }

    Sink start(Run run, Sink next);

    /** APPLY. */
    record Apply(Expression expression, String name) implements Step {
        private static final int SHORT_BYTES = 8192;

        /** A row has no reservation while it passes through the steps, each of which could copy a long string. */
        private static final int MAX_ROW_BYTES = 8 << 20;

        @Override
        public Sink start(Run run, Sink next) {
            return new Passing(next) {
                @Override
                public boolean add(Row row) {
                    run.deadline.check();
                    Object value = expression.of(row);
                    row.put(name, value);
                    if (Values.heapBytes(value) > SHORT_BYTES && row.heapBytes() > MAX_ROW_BYTES) {
                        throw SearchErrors.of(
                                "A row with the results of APPLY is limited to " + MAX_ROW_BYTES + " bytes");
                    }
                    return next.add(row);
                }
            };
        }
    }

    /** FILTER. */
    record Filter(Expression expression) implements Step {
        @Override
        public Sink start(Run run, Sink next) {
            return new Passing(next) {
                @Override
                public boolean add(Row row) {
                    run.deadline.check();
                    return !Values.isTrue(expression.of(row)) || next.add(row);
                }
            };
        }
    }

    /** LIMIT. With a count of 0 it only counts the rows. */
    record Limit(long offset, long count) implements Step {
        @Override
        public Sink start(Run run, Sink next) {
            return new Passing(next) {
                private long seen;

                @Override
                public boolean add(Row row) {
                    long position = seen++ - offset;
                    if (count == 0) {
                        run.total = seen;
                        return true;
                    }
                    return position < 0 || (position < count && next.add(row) && position + 1 < count);
                }
            };
        }
    }

    /** One property of SORTBY. */
    record Key(String name, boolean isDescending) {}

    /** SORTBY, which keeps the first {@code max} rows. Equal rows stay in their order. */
    record Sort(List<Key> keys, long max) implements Step {
        private record Numbered(Row row, long number) {}

        private int compare(Numbered one, Numbered other) {
            for (Key key : keys) {
                int order = Values.order(one.row().get(key.name()), other.row().get(key.name()), key.isDescending());
                if (order != 0) {
                    return order;
                }
            }
            return Long.compare(one.number(), other.number());
        }

        @Override
        public Sink start(Run run, Sink next) {
            Comparator<Numbered> order = this::compare;
            PriorityQueue<Numbered> best = new PriorityQueue<>(order.reversed());
            return new Sink() {
                private long seen;

                @Override
                public boolean add(Row row) {
                    run.deadline.step();
                    Numbered numbered = new Numbered(row, seen++);
                    if (best.size() < max || order.compare(numbered, best.element()) < 0) {
                        best.add(numbered);
                        run.heap.add(row.heapBytes()
                                - (best.size() > max ? best.remove().row().heapBytes() : 0));
                    }
                    return true;
                }

                @Override
                public void end() {
                    run.total = seen;
                    List<Row> reversed = new ArrayList<>(best.size());
                    while (!best.isEmpty()) {
                        run.deadline.step();
                        reversed.add(best.remove().row());
                    }
                    boolean needsMore = true;
                    while (!reversed.isEmpty()) {
                        Row row = reversed.remove(reversed.size() - 1);
                        run.heap.add(-row.heapBytes());
                        needsMore = needsMore && next.add(row);
                    }
                    next.end();
                }
            };
        }
    }

    /** GROUPBY, with the reducers by the names of their results. Groups are in the order of their first rows. */
    record Group(List<String> names, Map<String, Supplier<Reducer>> reducers) implements Step {
        private static final int REDUCER_BYTES = 256;

        /** The values of a group. It is comparable, so that colliding hash codes do not make a map slow. */
        private record Identity(List<@Nullable Object> values) implements Comparable<Identity> {
            @Override
            public int compareTo(Identity other) {
                int order = 0;
                for (int i = 0; order == 0 && i < values.size(); i++) {
                    order = Values.order(values.get(i), other.values.get(i), false);
                }
                return order;
            }
        }

        /** Passes on the groups of a row: one for each combination of the elements of its lists. */
        private void eachIdentity(Row row, Consumer<Identity> each) {
            int[] chosen = new int[names.size()];
            for (boolean isLast = false; !isLast; ) {
                List<@Nullable Object> values = new ArrayList<>(names.size());
                isLast = true;
                for (int i = 0; i < chosen.length; i++) {
                    Object value = row.get(names.get(i));
                    if (value instanceof List<?> list) {
                        value = list.isEmpty() ? null : list.get(chosen[i]);
                        if (isLast && !list.isEmpty()) { // the indexes advance like the digits of a counter
                            chosen[i] = (chosen[i] + 1) % list.size();
                            isLast = chosen[i] == 0;
                        }
                    }
                    values.add(value);
                }
                each.accept(new Identity(values));
            }
        }

        private Row row(Identity identity, List<Reducer> states) {
            Row row = new Row();
            for (int i = 0; i < names.size(); i++) {
                row.put(names.get(i), identity.values().get(i));
            }
            Iterator<Reducer> state = states.iterator();
            reducers.keySet().forEach(name -> row.put(name, state.next().result()));
            return row;
        }

        @Override
        public Sink start(Run run, Sink next) {
            Map<Identity, List<Reducer>> groups = new LinkedHashMap<>();
            return new Sink() {
                private long bytes;

                @Override
                public boolean add(Row row) {
                    eachIdentity(row, identity -> add(row, identity));
                    return true;
                }

                private void add(Row row, Identity identity) {
                    run.deadline.step();
                    List<Reducer> states = groups.get(identity);
                    long grown = 0;
                    if (states == null) {
                        states = reducers.values().stream().map(Supplier::get).toList();
                        groups.put(identity, states);
                        grown = Values.heapBytes(identity.values()) + (long) REDUCER_BYTES * states.size();
                    }
                    for (Reducer state : states) {
                        run.deadline.step();
                        grown += state.add(row);
                    }
                    bytes += grown;
                    run.heap.add(grown);
                }

                @Override
                public void end() {
                    run.total = groups.size();
                    for (Map.Entry<Identity, List<Reducer>> group : groups.entrySet()) {
                        run.deadline.step();
                        if (!next.add(row(group.getKey(), group.getValue()))) {
                            break;
                        }
                    }
                    groups.clear();
                    run.heap.add(-bytes);
                    next.end();
                }
            };
        }
    }
}
