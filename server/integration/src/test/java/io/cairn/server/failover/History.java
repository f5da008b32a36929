package io.cairn.server.failover;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What clients were told about append-only lists of unique values, and its comparison with the final lists.
 *
 * <p><i>Thread-safe.</i>
 */
final class History {
    private static final int APPENDS_PER_LIST = 40;

    /**
     * The result of the comparison.
     *
     * @param lostWrites acknowledged appends that are not at the position that their reply named
     * @param lostReads reads whose result is not a prefix of the final list
     * @param phantoms values in the final lists that were refused, were never sent, or occur twice
     */
    record Verdict(int writes, int reads, List<String> lostWrites, List<String> lostReads, List<String> phantoms) {}

    /** Reads the final contents of a list. */
    interface Lists {
        List<String> get(String key) throws IOException;
    }

    private record Append(String key, String value, int length) {}

    private record Read(String key, List<String> values) {}

    private final List<Append> appends = new ArrayList<>();
    private final List<Read> reads = new ArrayList<>();
    private final Set<String> possible = new HashSet<>();
    private int values;

    /** The list that clients use now. They move on regularly, so that the lists stay short. */
    synchronized String key() {
        return key(appends.size() / APPENDS_PER_LIST);
    }

    private static String key(int number) {
        return "{a}" + number;
    }

    /** Returns a new value, which may appear in a list unless it is reported as refused. */
    synchronized String newValue() {
        String value = Integer.toString(values++);
        possible.add(value);
        return value;
    }

    synchronized void refused(String value) {
        possible.remove(value);
    }

    synchronized void appended(String key, String value, int length) {
        appends.add(new Append(key, value, length));
    }

    synchronized void read(String key, List<String> list) {
        reads.add(new Read(key, list));
    }

    synchronized int writes() {
        return appends.size();
    }

    synchronized Verdict check(Lists lists) throws IOException {
        Map<String, List<String>> last = new HashMap<>();
        Set<String> unseen = new HashSet<>(possible);
        List<String> phantoms = new ArrayList<>();
        for (int number = 0; number <= appends.size() / APPENDS_PER_LIST; number++) {
            List<String> list = lists.get(key(number));
            last.put(key(number), list);
            for (String value : list) {
                if (!unseen.remove(value)) {
                    phantoms.add(value + " in " + key(number));
                }
            }
        }
        List<String> lostWrites = appends.stream()
                .filter(append -> last.get(append.key()).indexOf(append.value()) != append.length() - 1)
                .map(Append::toString)
                .toList();
        List<String> lostReads = reads.stream()
                .filter(read -> !startsWith(last.get(read.key()), read.values()))
                .map(read -> read + " ended as " + last.get(read.key()))
                .toList();
        return new Verdict(appends.size(), reads.size(), lostWrites, lostReads, phantoms);
    }

    private static boolean startsWith(List<String> list, List<String> prefix) {
        return list.size() >= prefix.size() && list.subList(0, prefix.size()).equals(prefix);
    }
}
