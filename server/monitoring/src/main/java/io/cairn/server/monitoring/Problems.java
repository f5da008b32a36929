package io.cairn.server.monitoring;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Collects the problems that a server has at one time. */
final class Problems {
    /** The severity of a problem. */
    enum Severity {
        /** Clients get errors, or data is at risk. */
        CRITICAL,
        /** Errors are imminent, or performance is degraded. */
        WARNING;

        String code() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** The label for display. */
        String word() {
            return this == CRITICAL ? "Critical" : "Warning";
        }
    }

    /**
     * A detected problem.
     *
     * @param code the identifier for alerts, in snake case; the reason code if writes are refused
     * @param description the problem, in one sentence
     * @param remedy what the operator should do
     */
    record Problem(Severity severity, String code, String description, String remedy) {}

    private final List<Problem> found = new ArrayList<>();

    void critical(String code, String description, String remedy) {
        add(Severity.CRITICAL, code, description, remedy);
    }

    void warning(String code, String description, String remedy) {
        add(Severity.WARNING, code, description, remedy);
    }

    void add(Severity severity, String code, String description, String remedy) {
        found.add(new Problem(severity, code, description, remedy));
    }

    /** Returns them with the critical ones first, and otherwise in the order of their detection. */
    List<Problem> bySeverity() {
        return found.stream().sorted(Comparator.comparing(Problem::severity)).toList();
    }
}
