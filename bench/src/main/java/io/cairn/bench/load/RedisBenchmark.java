package io.cairn.bench.load;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs {@code redis-benchmark}, the common client for all servers. It is single-threaded and written in C, so it uses
 * at most one core, and little of that.
 *
 * <p><i>Immutable.</i>
 */
public record RedisBenchmark(int requests, int clients, int keys, int valueBytes) {
    private static final Pattern RATE = Pattern.compile("overall: ([0-9.]+)\\)");
    private static final Pattern THROUGHPUT = Pattern.compile("throughput summary: ([0-9.]+|inf) requests per second");
    /** The latency summary line: avg, min, p50, p95, p99 and max in milliseconds. */
    private static final Pattern LATENCY =
            Pattern.compile("\\s+([0-9.]+)\\s+([0-9.]+)\\s+([0-9.]+)\\s+([0-9.]+)\\s+([0-9.]+)\\s+([0-9.]+)\\s*");

    /** The result of one run. The throughput of a run that took less than a millisecond is infinite. */
    public record Outcome(double requestsPerSecond, double p50Millis, double p99Millis, double maxMillis) {}

    /** Returns the program's version, or fails with installation advice if it is missing. */
    public static String version() throws IOException {
        try {
            Process process = new ProcessBuilder("redis-benchmark", "--version")
                    .redirectErrorStream(true)
                    .start();
            try (BufferedReader out = reader(process)) {
                String line = out.readLine();
                return line == null ? "redis-benchmark of unknown version" : line;
            }
        } catch (IOException e) {
            throw new IOException("redis-benchmark is not installed (on Debian: apt-get install redis-tools)", e);
        }
    }

    /** Runs a built-in test, named as for {@code -t}. {@code rate} receives the running request rate. */
    public Outcome run(String host, int port, String test, int pipeline, Consumer<String> rate)
            throws IOException, InterruptedException {
        return run(host, port, pipeline, keys, List.of("-t", test), rate);
    }

    /**
     * Runs an arbitrary command.
     *
     * @param request the arguments; {@code __rand_int__} is replaced by a twelve-digit number below {@code range}
     */
    public Outcome run(String host, int port, List<String> request, long range, int pipeline, Consumer<String> rate)
            throws IOException, InterruptedException {
        return run(host, port, pipeline, range, request, rate);
    }

    /** Starts a built-in test, which the caller must stop. */
    public Process start(String host, int port, String test, int pipeline) throws IOException {
        return new ProcessBuilder(command(host, port, pipeline, keys, List.of("-t", test)))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    private List<String> command(String host, int port, int pipeline, long range, List<String> what) {
        List<String> command = new ArrayList<>(List.of(
                "redis-benchmark",
                "-h",
                host,
                "-p",
                Integer.toString(port),
                "-n",
                Integer.toString(requests),
                "-c",
                Integer.toString(clients),
                "-r",
                Long.toString(range),
                "-d",
                Integer.toString(valueBytes),
                "-P",
                Integer.toString(pipeline)));
        command.addAll(what);
        return command;
    }

    private Outcome run(String host, int port, int pipeline, long range, List<String> what, Consumer<String> rate)
            throws IOException, InterruptedException {
        List<String> command = command(host, port, pipeline, range, what);
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (BufferedReader out = reader(process)) {
            Outcome outcome = read(out, rate);
            int status = process.waitFor();
            if (status != 0) {
                throw new IOException(String.join(" ", command) + " exited with status " + status);
            }
            return outcome;
        } finally {
            process.destroyForcibly();
        }
    }

    private static BufferedReader reader(Process process) {
        return process.inputReader(StandardCharsets.UTF_8);
    }

    /** Parses the output. Progress lines end with a carriage return, which the reader also treats as a line end. */
    static Outcome read(Reader output, Consumer<String> rate) throws IOException {
        double throughput = Double.NaN;
        double[] millis = null;
        boolean latency = false;
        List<String> seen = new ArrayList<>();
        BufferedReader lines = new BufferedReader(output);
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            Matcher matcher = RATE.matcher(line);
            if (matcher.find()) {
                rate.accept(matcher.group(1));
                continue;
            }
            matcher = THROUGHPUT.matcher(line);
            if (matcher.find()) {
                throughput = Double.parseDouble(matcher.group(1).replace("inf", "Infinity"));
            } else if (line.contains("latency summary")) {
                latency = true;
            } else if (latency && (matcher = LATENCY.matcher(line)).matches()) {
                millis = new double[] {number(matcher, 3), number(matcher, 5), number(matcher, 6)};
            } else if (!line.isBlank() && seen.size() < 20) {
                seen.add(line);
            }
        }
        if (Double.isNaN(throughput) || millis == null) {
            throw new IOException("redis-benchmark printed no summary; its output was: " + seen);
        }
        return new Outcome(throughput, millis[0], millis[1], millis[2]);
    }

    private static double number(Matcher matcher, int group) {
        return Double.parseDouble(matcher.group(group));
    }
}
