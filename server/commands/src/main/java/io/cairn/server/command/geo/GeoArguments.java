package io.cairn.server.command.geo;

import io.cairn.engine.types.zset.SortedSets;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Doubles;
import io.cairn.server.command.Numbers;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses the arguments that several geo commands share.
 *
 * <p><i>Immutable.</i>
 */
final class GeoArguments {
    private static final int SHOWN_DIGITS = 6;

    private GeoArguments() {}

    /** Parses a longitude and latitude starting at {@code index}. */
    static Point point(Call call, int index) {
        Point point = new Point(Doubles.parse(call.arg(index)), Doubles.parse(call.arg(index + 1)));
        if (!point.isValid()) {
            throw new CommandException(
                    "ERR invalid longitude,latitude pair " + Numerals.fixed(point.longitude(), SHOWN_DIGITS) + ","
                            + Numerals.fixed(point.latitude(), SHOWN_DIGITS));
        }
        return point;
    }

    /** Parses a radius and unit starting at {@code index}. */
    static Extent circle(Call call, int index) {
        double radius = number(call, index, "need numeric radius");
        if (radius < 0) {
            throw new CommandException("ERR radius cannot be negative");
        }
        return Extent.circle(radius, unitMeters(call, index + 1));
    }

    /** Parses a width, height and unit starting at {@code index}. */
    static Extent box(Call call, int index) {
        double width = number(call, index, "need numeric width");
        double height = number(call, index + 1, "need numeric height");
        if (width < 0 || height < 0) {
            throw new CommandException("ERR height or width cannot be negative");
        }
        return Extent.box(width, height, unitMeters(call, index + 2));
    }

    /** Parses the number of vertices at {@code index}, followed by their longitudes and latitudes. */
    static Polygon polygon(Call call, int index) {
        long vertices = Numbers.parseLongOr(call.arg(index), Long.MAX_VALUE);
        if (vertices != (int) vertices) {
            throw new CommandException("ERR invalid number of vertices");
        }
        if (vertices < 3 || 2 * vertices > call.count() - index - 1) {
            throw new CommandException("ERR GEOSEARCH BYPOLYGON must have at least 3 vertices");
        }
        List<Point> points = new ArrayList<>((int) vertices);
        for (int i = 0; i < vertices; i++) {
            points.add(point(call, index + 1 + 2 * i));
        }
        return new Polygon(points);
    }

    /** Parses a unit and returns its length in meters. */
    static double unitMeters(Call call, int index) {
        if (call.is(index, "m")) {
            return 1;
        }
        if (call.is(index, "km")) {
            return 1000;
        }
        if (call.is(index, "ft")) {
            return 0.3048;
        }
        if (call.is(index, "mi")) {
            return 1609.34;
        }
        throw new CommandException("ERR unsupported unit provided. please use M, KM, FT, MI");
    }

    private static double number(Call call, int index, String error) {
        double number = Doubles.parseOrNan(call.arg(index));
        if (Double.isNaN(number)) {
            throw new CommandException("ERR " + error);
        }
        return number;
    }

    /** The location of the member at an argument, or null if it does not exist. */
    static @Nullable Point member(Call call, byte @Nullable [] row, int index) {
        double score = row == null ? Double.NaN : SortedSets.score(call.batch(), row, call.arg(index));
        return Double.isNaN(score) ? null : Point.ofScore(score);
    }
}
