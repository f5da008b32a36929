package io.cairn.server.command.geo;

import java.nio.charset.StandardCharsets;

/**
 * A location on the earth, in degrees.
 *
 * <p>Its score is the 52-bit number of the 26-step {@link GeoCell} that contains it, and decoding a score yields the
 * center of that cell. Latitudes are limited to 85.05112878 degrees, the edge of a square Mercator map.
 *
 * <p><i>Immutable.</i>
 */
record Point(double longitude, double latitude) {
    static final double MAX_LONGITUDE = 180;
    static final double MAX_LATITUDE = 85.05112878;

    /** Radius of the earth that distances are measured with. */
    static final double EARTH_RADIUS_METERS = 6372797.560856;

    private static final double RADIANS_PER_DEGREE = Math.PI / 180;
    private static final int GEOHASH_LETTERS = 11;
    private static final int BITS_PER_LETTER = 5;
    private static final int SCORE_BITS = 2 * GeoCell.MAX_STEPS;
    private static final byte[] ALPHABET = "0123456789bcdefghjkmnpqrstuvwxyz".getBytes(StandardCharsets.US_ASCII);
    private static final double TWO_TO_63 = 0x1p63;

    /** The relative error that {@link #isWithin} allows for. That of {@link Math} is about a million times smaller. */
    private static final double TOLERANCE = 1e-9;

    /** Whether the point can be encoded as a score. */
    boolean isValid() {
        return Math.abs(longitude) <= MAX_LONGITUDE && Math.abs(latitude) <= MAX_LATITUDE;
    }

    /** The score of the point. */
    long score() {
        return GeoCell.of(this, GeoCell.MAX_STEPS, MAX_LATITUDE).bits();
    }

    /** Decodes a score. Every double decodes to some point. */
    static Point ofScore(double score) {
        return GeoCell.ofBits(unsigned(score), GeoCell.MAX_STEPS).center();
    }

    /** Converts to an unsigned 64-bit integer as x86 does, including for values out of range. */
    private static long unsigned(double score) {
        return score >= TWO_TO_63 ? signed(score - TWO_TO_63) ^ Long.MIN_VALUE : signed(score);
    }

    private static long signed(double score) {
        return score >= -TWO_TO_63 && score < TWO_TO_63 ? (long) score : Long.MIN_VALUE;
    }

    /**
     * The standard geohash string: 11 characters of 5 bits each, on a grid that covers all latitudes. The 52 bits end
     * within the last character, which is always 0.
     */
    byte[] geohash() {
        long bits = GeoCell.of(this, GeoCell.MAX_STEPS, 90).bits();
        byte[] text = new byte[GEOHASH_LETTERS];
        for (int i = 0; i < GEOHASH_LETTERS; i++) {
            int shift = SCORE_BITS - (i + 1) * BITS_PER_LETTER;
            text[i] = ALPHABET[shift < 0 ? 0 : (int) (bits >>> shift) & ALPHABET.length - 1];
        }
        return text;
    }

    /** Distance on the sphere, by the haversine formula. */
    double metersTo(Point other) {
        double v = Trigonometry.sin((radians(other.longitude) - radians(longitude)) / 2);
        if (v == 0) {
            return metersAlongMeridian(other);
        }
        double from = radians(latitude);
        double to = radians(other.latitude);
        double u = Trigonometry.sin((to - from) / 2);
        double a = u * u + Trigonometry.cos(from) * Trigonometry.cos(to) * v * v;
        // For antipodes, rounding may exceed 1, where the arcsine is undefined.
        return 2.0 * EARTH_RADIUS_METERS * Trigonometry.asin(Math.sqrt(Math.min(1, a)));
    }

    /** Whether {@link #metersTo} does not exceed a limit. Only a point near the limit needs its exact trigonometry. */
    boolean isWithin(double meters, Point other) {
        // In this range, the haversine neither underflows nor flattens out.
        if (meters >= 1 && meters <= 2 * EARTH_RADIUS_METERS) {
            double from = radians(latitude);
            double to = radians(other.latitude);
            double u = Math.sin((to - from) / 2);
            double v = Math.sin((radians(other.longitude) - radians(longitude)) / 2);
            double limit = Math.sin(meters / (2 * EARTH_RADIUS_METERS));
            double ratio = (u * u + Math.cos(from) * Math.cos(to) * v * v) / (limit * limit);
            if (Math.abs(ratio - 1) > TOLERANCE && isValid() && other.isValid()) {
                return ratio < 1;
            }
        }
        return !(metersTo(other) > meters);
    }

    /** Distance between the two latitudes. */
    double metersAlongMeridian(Point other) {
        return EARTH_RADIUS_METERS * Math.abs(radians(other.latitude) - radians(latitude));
    }

    static double radians(double degrees) {
        return degrees * RADIANS_PER_DEGREE;
    }

    static double degrees(double radians) {
        return radians / RADIANS_PER_DEGREE;
    }
}
