package io.cairn.bench.report;

import static io.cairn.bench.report.Text.text;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonParseException;
import com.google.gson.TypeAdapter;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The option {@code --figures}, which saves the main results of a benchmark for other programs.
 *
 * <p>The file is a JSON object. A name has the form {@code workload / server / quantity}, and its value is the array
 * {@code [median, lowest, highest]}. The file is replaced after each result, so a run that fails keeps the earlier ones.
 * For the rate and the CPU time of its mix, {@code sustained} saves the mean in place of the median.
 *
 * <p><i>Confined to the main thread.</i>
 */
public final class FigureFile {
    public static final String RATE = "requests/s";
    public static final String REQUESTS = "requests";
    public static final String P50 = "p50 ms";
    public static final String P99 = "p99 ms";
    public static final String P999 = "p99.9 ms";
    public static final String LONGEST = "longest ms";
    public static final String CLIENT_PAUSE = "client pause ms";
    public static final String WORST_MINUTE_P99 = "p99 ms of the worst minute";
    public static final String SLOWEST_MINUTE_RATE = "requests/s in the slowest minute";
    public static final String CPU = "CPU us/request";
    public static final String READ_CALLS = "read calls/request";
    public static final String SECONDS = "seconds";
    public static final String RATIO_TO_PRIMARY = "ratio to the primary";
    public static final String RATIO_TO_IDLE = "ratio to an idle restart";
    public static final String UNAPPLIED = "unapplied MB";
    public static final String AMPLIFICATION = "bytes written per byte of updates";
    public static final String FILES = "peak data files GB";
    public static final String CHANGES = "changes/s";

    /** The offered rate, for a server that did not sustain it. */
    public static final String UNSUSTAINED = "unsustained requests/s";

    /** Replaces {@link #SECONDS} for work that was abandoned at its time limit. */
    public static final String ABANDONED = "abandoned after seconds";

    public static final String ACKNOWLEDGED = "acknowledged writes";
    public static final String LOST = "lost writes";

    private static final Gson JSON = new GsonBuilder()
            .setPrettyPrinting()
            .disableHtmlEscaping()
            .registerTypeAdapter(Spread.class, new OneLine())
            .create();

    @Option(names = "--figures", paramLabel = "FILE", description = "Also save the main results as JSON.")
    private @Nullable Path file;

    private final Map<String, Spread> figures = new LinkedHashMap<>();

    /** Returns the name of a figure. */
    public static String name(String... parts) {
        return String.join(" / ", parts);
    }

    /** Returns the quantity that holds the ratios of another quantity to that of a peer within each round. */
    public static String ratio(String quantity, String peer) {
        return (quantity.equals(RATE) ? "" : quantity + ", ") + "ratio to " + peer;
    }

    /** Saves the result of a single round. */
    public void add(String workload, String server, String quantity, double value) {
        add(workload, server, quantity, Spread.of(value));
    }

    /** Saves a result, unless it is undefined, such as the cost per request of a round without a reply. */
    public void add(String workload, String server, String quantity, Spread value) {
        if (file != null && Double.isFinite(value.median() + value.min() + value.max())) {
            figures.put(name(workload, server, quantity), value);
            try {
                write(file, figures);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Replaces a file atomically with an object whose values are figures, or contain them. */
    public static void write(Path file, Map<String, ?> content) throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
        Files.writeString(temporary, JSON.toJson(content) + "\n");
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Reads what {@link #write} has written. The result is empty if the file does not exist. */
    public static <T> Map<String, T> read(Path file, Class<T> valueType) throws IOException {
        if (Files.notExists(file)) {
            return new LinkedHashMap<>();
        }
        try {
            Map<String, T> content = JSON.fromJson(
                    Files.readString(file),
                    TypeToken.getParameterized(Map.class, String.class, valueType)
                            .getType());
            if (content == null || content.containsValue(null)) {
                throw new JsonParseException("a value is missing");
            }
            return content;
        } catch (RuntimeException e) { // Gson has no common type for bad syntax, numbers and records.
            throw new IOException(file + " is not a valid file of results: " + e.getMessage(), e);
        }
    }

    private static final class OneLine extends TypeAdapter<Spread> {
        @Override
        public void write(JsonWriter out, Spread value) throws IOException {
            out.jsonValue(Stream.of(value.median(), value.min(), value.max())
                    .map(number -> text("%.4f", number).replaceFirst("\\.?0+$", ""))
                    .collect(Collectors.joining(", ", "[", "]")));
        }

        @Override
        public Spread read(JsonReader in) throws IOException {
            in.beginArray();
            Spread value = new Spread(in.nextDouble(), in.nextDouble(), in.nextDouble());
            in.endArray();
            return value;
        }
    }
}
