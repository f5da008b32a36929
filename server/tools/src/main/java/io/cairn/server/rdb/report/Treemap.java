package io.cairn.server.rdb.report;

import java.util.ArrayList;
import java.util.List;

/** Divides a rectangle into boxes with given proportions that are as square as possible: a squarified treemap. */
final class Treemap {
    record Box(double x, double y, double width, double height) {}

    private Treemap() {}

    /** Returns one box per size. The sizes must be positive, and should descend. */
    static List<Box> divide(Box whole, List<Long> sizes) {
        List<Box> boxes = new ArrayList<>();
        double areaPerUnit = whole.width() * whole.height() / sum(sizes);
        Box free = whole;
        while (boxes.size() < sizes.size()) {
            // A strip along the shorter side takes boxes for as long as that makes the worst of them more square.
            boolean isColumn = free.width() >= free.height();
            double side = isColumn ? free.height() : free.width();
            int from = boxes.size();
            int to = from + 1;
            while (to < sizes.size()
                    && worstRatio(sizes.subList(from, to + 1), areaPerUnit, side)
                            <= worstRatio(sizes.subList(from, to), areaPerUnit, side)) {
                to++;
            }
            double thickness = sum(sizes.subList(from, to)) * areaPerUnit / side;
            double offset = 0;
            for (long size : sizes.subList(from, to)) {
                double length = size * areaPerUnit / thickness;
                boxes.add(
                        isColumn
                                ? new Box(free.x(), free.y() + offset, thickness, length)
                                : new Box(free.x() + offset, free.y(), length, thickness));
                offset += length;
            }
            free = isColumn
                    ? new Box(free.x() + thickness, free.y(), free.width() - thickness, free.height())
                    : new Box(free.x(), free.y() + thickness, free.width(), free.height() - thickness);
        }
        return boxes;
    }

    private static double worstRatio(List<Long> strip, double areaPerUnit, double side) {
        double thickness = sum(strip) * areaPerUnit / side;
        double worst = 1;
        for (long size : strip) {
            double length = size * areaPerUnit / thickness;
            worst = Math.max(worst, Math.max(length / thickness, thickness / length));
        }
        return worst;
    }

    private static double sum(List<Long> sizes) {
        return (double) sizes.stream().mapToLong(Long::longValue).sum();
    }
}
