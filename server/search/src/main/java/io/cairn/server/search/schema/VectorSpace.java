package io.cairn.server.search.schema;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexSchema;
import io.cairn.server.command.Numbers;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;

/**
 * The options of a vector field.
 *
 * <p>A <em>prepared</em> vector is an array of floats, the only type that Lucene has for real numbers. For FLOAT64 it
 * has a second half with the rounding errors of the first. Together they have 48 bits, more than a reply shows, and
 * the second half is too small to mislead a graph.
 *
 * <p><i>Immutable.</i>
 *
 * @param hasGraph whether the algorithm is HNSW rather than FLAT
 */
public record VectorSpace(
        VectorType type, int dimensions, Metric metric, boolean hasGraph, int m, int efConstruction, int efRuntime) {
    /** The largest number of dimensions. */
    public static final int MAX_DIMENSIONS = 32_768;

    private static final Set<String> OPTIONS = Set.of(
            IndexSchema.ALGORITHM,
            "TYPE",
            "DIM",
            "DISTANCE_METRIC",
            "M",
            "EF_CONSTRUCTION",
            "EF_RUNTIME",
            "EPSILON",
            "INITIAL_CAP",
            "BLOCK_SIZE",
            "SORTABLE",
            "UNF",
            "NOINDEX",
            "INDEXMISSING");

    /** The measures of distance. */
    public enum Metric {
        L2,
        IP,
        COSINE
    }

    static VectorSpace of(Map<String, String> options) {
        String algorithm = required(options, IndexSchema.ALGORITHM);
        if (!algorithm.equals("FLAT") && !algorithm.equals("HNSW")) {
            throw SearchErrors.unsupported("the vector algorithm " + algorithm);
        }
        for (String option : options.keySet()) {
            if (!OPTIONS.contains(option)) {
                throw SearchErrors.of("Bad arguments for algorithm " + algorithm + ": " + option);
            }
        }
        String type = required(options, "TYPE");
        if (Arrays.stream(VectorType.values()).noneMatch(known -> known.name().equals(type))) {
            throw SearchErrors.unsupported("the vector type " + type);
        }
        String metric = required(options, "DISTANCE_METRIC");
        if (Arrays.stream(Metric.values()).noneMatch(known -> known.name().equals(metric))) {
            throw SearchErrors.of("Bad arguments for vector similarity DISTANCE_METRIC: Unknown argument");
        }
        return new VectorSpace(
                VectorType.valueOf(type),
                number("DIM", required(options, "DIM"), MAX_DIMENSIONS),
                Metric.valueOf(metric),
                algorithm.equals("HNSW"),
                number("M", options.getOrDefault("M", "16"), Integer.MAX_VALUE),
                number("EF_CONSTRUCTION", options.getOrDefault("EF_CONSTRUCTION", "200"), Integer.MAX_VALUE),
                number("EF_RUNTIME", options.getOrDefault("EF_RUNTIME", "10"), Integer.MAX_VALUE));
    }

    private static String required(Map<String, String> options, String name) {
        String value = options.get(name);
        if (value == null) {
            throw SearchErrors.of(
                    "Missing mandatory parameter: cannot create a vector index without specifying " + name);
        }
        return value;
    }

    private static int number(String name, String text, int max) {
        long value = Numbers.parseLongOr(ByteText.bytes(text), 0);
        if (value < 1 || value > max) {
            throw SearchErrors.of(
                    "Bad arguments for vector similarity " + name + ": Value is outside acceptable bounds");
        }
        return (int) value;
    }

    /** A valid vector of FLOAT64 has a component that the index cannot store. */
    static final class TooLargeException extends IllegalArgumentException {
        private static final long serialVersionUID = 1;

        private TooLargeException(String reason) {
            super(reason);
        }
    }

    /**
     * Decodes little-endian components, and {@linkplain #prepare prepares} them.
     *
     * @throws IllegalArgumentException if they are not a vector of this space
     */
    public float[] decode(byte[] blob) {
        if (blob.length != dimensions * type.bytes()) {
            throw new IllegalArgumentException("vector blob size (" + blob.length
                    + ") does not match index's expected size (" + dimensions * type.bytes() + ").");
        }
        ByteBuffer in = ByteBuffer.wrap(blob).order(ByteOrder.LITTLE_ENDIAN);
        double[] vector = new double[dimensions];
        for (int i = 0; i < dimensions; i++) {
            vector[i] = type.read(in);
        }
        return prepare(vector);
    }

    /** Rounds the numbers of a JSON array in place, and {@linkplain #prepare prepares} them. */
    float[] convert(double[] numbers) {
        Arrays.setAll(numbers, i -> type.round(numbers[i]));
        return prepare(numbers);
    }

    /** Checks a vector and, for COSINE, normalizes it, so that the dot product is the cosine. */
    private float[] prepare(double[] vector) {
        double squares = 0;
        for (double component : vector) {
            if (!Float.isFinite((float) component)) {
                String reason = "vector has a component that is too large or not a number.";
                throw Double.isFinite(component) ? new TooLargeException(reason) : new IllegalArgumentException(reason);
            }
            squares += component * component;
        }
        double length = metric == Metric.COSINE && squares > 0 ? Math.sqrt(squares) : 1;
        float[] prepared = new float[type == VectorType.FLOAT64 ? 2 * dimensions : dimensions];
        for (int i = 0; i < dimensions; i++) {
            double component = vector[i] / length;
            prepared[i] = (float) component;
            if (type == VectorType.FLOAT64) {
                prepared[dimensions + i] = (float) (component - prepared[i]);
            }
        }
        return prepared;
    }

    /** Returns the distance of two prepared vectors: the squared one for L2, and otherwise 1 minus the dot product. */
    public double distance(float[] one, float[] other) {
        if (type != VectorType.FLOAT64) {
            float distance =
                    metric == Metric.L2 ? VectorMath.squareDistance(one, other) : 1 - VectorMath.dotProduct(one, other);
            if (Float.isFinite(distance)) {
                return distance;
            }
        }
        double sum = 0;
        for (int i = 0; i < dimensions; i++) {
            double a = component(one, i);
            double b = component(other, i);
            sum += metric == Metric.L2 ? (a - b) * (a - b) : a * b;
        }
        return metric == Metric.L2 ? sum : 1 - sum;
    }

    private double component(float[] prepared, int index) {
        return (double) prepared[index] + (type == VectorType.FLOAT64 ? prepared[dimensions + index] : 0);
    }
}
