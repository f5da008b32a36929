package io.cairn.server.command.geo;

/**
 * A circle, or a box whose sides run along meridians and parallels.
 *
 * <p>Lengths are in units of {@code unitMeters}; a circle has its radius as width and as height.
 *
 * <p><i>Immutable.</i>
 */
record Extent(boolean circle, double width, double height, double unitMeters) implements Area.Shape {
    static Extent circle(double radius, double unitMeters) {
        return new Extent(true, radius, radius, unitMeters);
    }

    static Extent box(double width, double height, double unitMeters) {
        return new Extent(false, width, height, unitMeters);
    }

    @Override
    public boolean contains(Point middle, Point point) {
        if (circle) {
            return !(middle.metersTo(point) > width * unitMeters);
        }
        Point sameLatitude = new Point(middle.longitude(), point.latitude());
        return !(point.metersAlongMeridian(middle) > height * unitMeters / 2)
                && !(point.metersTo(sameLatitude) > width * unitMeters / 2);
    }

    @Override
    public double reachMeters(Point middle) {
        double reach = circle ? width : Math.sqrt((width / 2) * (width / 2) + (height / 2) * (height / 2));
        return reach * unitMeters;
    }

    @Override
    public Area.Bounds bounds(Point middle) {
        double northDegrees = Point.degrees(unitMeters * (circle ? height : height / 2) / Point.EARTH_RADIUS_METERS);
        boolean southern = middle.latitude() < 0;
        double widest = southern ? middle.latitude() - northDegrees : middle.latitude() + northDegrees;
        double eastDegrees = Point.degrees(unitMeters
                * (circle ? width : width / 2)
                / Point.EARTH_RADIUS_METERS
                / StrictMath.cos(Point.radians(widest)));
        return new Area.Bounds(
                middle.longitude() - eastDegrees,
                middle.longitude() + eastDegrees,
                middle.latitude() - northDegrees,
                middle.latitude() + northDegrees);
    }
}
