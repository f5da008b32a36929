package io.cairn.server.monitoring;

import io.cairn.server.monitoring.Health.Problem;
import io.cairn.server.monitoring.Health.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Collects the problems of one {@link Health}. */
final class Problems {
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
