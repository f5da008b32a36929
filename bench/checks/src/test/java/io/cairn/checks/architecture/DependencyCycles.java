package io.cairn.checks.architecture;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds dependency cycles within packages: sets of classes in which each depends on all others, directly or
 * transitively. A nested class counts as its enclosing class.
 */
final class DependencyCycles {
    private DependencyCycles() {}

    /** All cycles, each as its package and the simple names of its classes in order. */
    static List<Cycle> of(JavaClasses classes) {
        Map<String, Set<String>> needs = new TreeMap<>();
        for (JavaClass type : classes) {
            Set<String> needed = needs.computeIfAbsent(outermost(type), name -> new TreeSet<>());
            for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
                JavaClass target = dependency.getTargetClass().getBaseComponentType();
                if (target.getPackageName().equals(type.getPackageName())) {
                    needed.add(outermost(target));
                }
            }
        }
        Map<String, Set<String>> reached = new TreeMap<>();
        needs.keySet().forEach(type -> reached.put(type, reached(type, needs)));
        List<Cycle> cycles = new ArrayList<>();
        Set<String> seen = new TreeSet<>();
        for (String type : needs.keySet()) {
            Set<String> cycle = new TreeSet<>(reached.get(type));
            cycle.removeIf(other -> !reached.get(other).contains(type));
            if (cycle.size() > 1 && seen.addAll(cycle)) {
                cycles.add(new Cycle(
                        packageOf(type),
                        new TreeSet<>(
                                cycle.stream().map(DependencyCycles::simpleName).toList())));
            }
        }
        return cycles;
    }

    /** Everything that a class needs, directly or through others. */
    private static Set<String> reached(String from, Map<String, Set<String>> needs) {
        Set<String> reached = new TreeSet<>();
        Deque<String> open = new ArrayDeque<>(List.of(from));
        while (!open.isEmpty()) {
            for (String next : needs.getOrDefault(open.remove(), Set.of())) {
                if (reached.add(next)) {
                    open.add(next);
                }
            }
        }
        return reached;
    }

    private static String outermost(JavaClass type) {
        String name = type.getName();
        int nested = name.indexOf('$');
        return nested < 0 ? name : name.substring(0, nested);
    }

    private static String packageOf(String name) {
        return name.substring("io.cairn.".length(), name.lastIndexOf('.'));
    }

    private static String simpleName(String name) {
        return name.substring(name.lastIndexOf('.') + 1);
    }

    /** Classes of a package, which is named relative to {@code io.cairn}. */
    record Cycle(String directory, Set<String> classes) {
        boolean isWithin(Cycle other) {
            return directory.equals(other.directory) && other.classes.containsAll(classes);
        }
    }
}
