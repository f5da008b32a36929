package io.cairn.server.launch;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringTokenizer;
import org.jspecify.annotations.Nullable;

/**
 * The JVM options that the user has set in the environment. A later option overrides an earlier one, in this order:
 * {@code JAVA_TOOL_OPTIONS}, {@code JDK_JAVA_OPTIONS}, Cairn's defaults, {@code CAIRN_JAVA_OPTS}, {@code _JAVA_OPTIONS}.
 *
 * <p>The launcher script passes the JVM's own variables with the prefix {@code CAIRN_SAVED_}, because they must not
 * apply to the JVM that runs this class.
 *
 * <p><i>Immutable.</i>
 */
final class CustomOptions {
    private static final String OWN = "CAIRN_JAVA_OPTS";
    private static final String LAST = "_JAVA_OPTIONS";
    private static final List<String> VARIABLES = List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", OWN, LAST);
    private static final List<String> COLLECTORS = List.of("Serial", "Parallel", "G1", "Z", "Shenandoah", "Epsilon");
    private static final List<String> INITIAL_HEAP = List.of("-Xms", "-XX:InitialHeapSize=", "-XX:MinHeapSize=");
    private static final List<String> MAX_HEAP = List.of("-Xmx", "-XX:MaxHeapSize=");

    private record Option(String text, String variable) {
        boolean overridesDefaults() {
            return variable.equals(OWN) || variable.equals(LAST);
        }

        /** The size that it sets; 0 if it is malformed, which the JVM reports. */
        long bytes() {
            String size = text.substring(text.startsWith("-XX:") ? text.indexOf('=') + 1 : "-Xms".length());
            int unit = size.isEmpty() ? 0 : "kmgt".indexOf(Character.toLowerCase(size.charAt(size.length() - 1))) + 1;
            try {
                return Long.parseLong(unit == 0 ? size : size.substring(0, size.length() - 1)) << (10 * unit);
            } catch (NumberFormatException e) {
                return 0;
            }
        }

        String describe() {
            return text + " in " + variable;
        }
    }

    private final List<Option> options = new ArrayList<>();

    CustomOptions(Map<String, String> environment) {
        for (String variable : VARIABLES) {
            boolean isOwn = variable.equals(OWN);
            String value = environment.getOrDefault(isOwn ? OWN : "CAIRN_SAVED_" + variable, "");
            StringTokenizer words =
                    new StringTokenizer(isOwn ? value : value.replace("\"", "").replace("'", ""));
            while (words.hasMoreTokens()) {
                options.add(new Option(words.nextToken(), variable));
            }
        }
    }

    /** The options in {@code CAIRN_JAVA_OPTS}. The JVM reads the others itself. */
    List<String> own() {
        List<String> own = new ArrayList<>();
        for (Option option : options) {
            if (option.variable().equals(OWN)) {
                own.add(option.text());
            }
        }
        return own;
    }

    boolean hasCollector() {
        return !collectors().isEmpty();
    }

    /** The initial heap size, or 0 if it is not set. */
    long initialHeapBytes() {
        Option initial = last(INITIAL_HEAP);
        return initial == null ? 0 : initial.bytes();
    }

    /** Whether they replace the maximum heap size. Options for all JVMs on the machine yield to the memory budget. */
    boolean limitsHeap() {
        Option limit = last(List.of("-Xmx", "-XX:MaxHeapSize=", "-XX:MaxRAMPercentage=", "-XX:MinRAMPercentage="));
        return limit != null && limit.overridesDefaults();
    }

    /** The maximum heap size that replaces the default, or 0 if there is none or it is a percentage. */
    long maxHeapBytes() {
        Option max = last(MAX_HEAP);
        return max != null && max.overridesDefaults() ? max.bytes() : 0;
    }

    boolean sizesYoungGeneration() {
        return last(List.of("-Xmn", "-XX:NewSize=", "-XX:MaxNewSize=", "-XX:NewRatio=")) != null;
    }

    /** The number of CPUs that they tell the JVM to assume, or else the given one. */
    int cpus(int detected) {
        Option count = last(List.of("-XX:ActiveProcessorCount="));
        return count == null || count.bytes() <= 0 ? detected : (int) count.bytes();
    }

    /** Whether they configure class data sharing, which the JVM does not allow together with an AOT cache. */
    boolean configuresClassSharing() {
        return last(List.of("-Xshare:", "-XX:SharedArchiveFile=", "-XX:AOTCache=", "-XX:AOTMode=")) != null;
    }

    /** Whether they select other headers or references for objects than the default ones. */
    boolean changesObjectLayout() {
        return isLast("-XX:+UseZGC", "-XX:-UseZGC")
                || isLast("-XX:+UseCompactObjectHeaders", "-XX:-UseCompactObjectHeaders")
                || isLast("-XX:-UseCompressedOops", "-XX:+UseCompressedOops")
                || last(List.of("-XX:ObjectAlignmentInBytes=")) != null;
    }

    private boolean isLast(String option, String opposite) {
        Option last = last(List.of(option, opposite));
        return last != null && last.text().equals(option);
    }

    /** Describes two options with which the JVM would not start, or returns null. */
    @Nullable
    String conflict() {
        List<Option> collectors = collectors();
        for (Option other : collectors) {
            if (!other.text().equals(collectors.get(0).text())) {
                return conflict(collectors.get(0), other);
            }
        }
        Option initial = last(INITIAL_HEAP);
        Option max = last(MAX_HEAP);
        return initial != null
                        && max != null
                        && max.overridesDefaults()
                        && 0 < max.bytes()
                        && max.bytes() < initial.bytes()
                ? conflict(initial, max)
                : null;
    }

    private static String conflict(Option one, Option other) {
        return one.describe() + " conflicts with " + other.describe() + ": remove one of them";
    }

    /** The collectors that are enabled, and not disabled by a later option. */
    private List<Option> collectors() {
        List<Option> enabled = new ArrayList<>();
        for (String name : COLLECTORS) {
            Option option = last(List.of("-XX:+Use" + name + "GC", "-XX:-Use" + name + "GC"));
            if (option != null && option.text().startsWith("-XX:+")) {
                enabled.add(option);
            }
        }
        return enabled;
    }

    private @Nullable Option last(List<String> prefixes) {
        Option last = null;
        for (Option option : options) {
            for (String prefix : prefixes) {
                last = option.text().startsWith(prefix) ? option : last;
            }
        }
        return last;
    }
}
