package io.cairn.bench.report;

import java.util.List;
import java.util.function.DoubleFunction;

/**
 * An SVG image with two columns of panels, which have one horizontal bar per server in each group. Every bar starts at
 * 0 and is labelled with its value.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class BarChart {
    private static final int PANEL = 440;
    private static final int MARGIN = 10;
    private static final int LABEL = 170;
    private static final int BAR = 195;
    private static final int ROW = 14;
    private static final int GAP = 8;
    private static final int CHARACTER = 7;

    private final List<String> servers;
    private final Svg svg = new Svg();

    /** One bar per server; NaN omits a bar. */
    public record Group(String label, DoubleFunction<String> format, List<Double> values) {
        double max() {
            return values.stream().filter(Double::isFinite).reduce(0.0, Math::max);
        }
    }

    /** Creates an empty image. */
    public BarChart(List<String> servers) {
        this.servers = servers;
    }

    /** Returns the image, which ends at the given position. */
    public String document(int bottom) {
        return svg.document(2 * PANEL, bottom);
    }

    /** Draws the legend, and returns the position below it. */
    public int legend() {
        int x = MARGIN;
        int y = MARGIN;
        for (int i = 0; i < servers.size(); i++) {
            int width = 3 * ROW + CHARACTER * servers.get(i).length();
            if (x + width > 2 * PANEL) {
                x = MARGIN;
                y += ROW + GAP;
            }
            bar(x, y, ROW - 2, i, servers.get(i));
            x += width;
        }
        return y + 2 * ROW;
    }

    /** Draws a panel in column 0 or 1, and returns the position below it. */
    public int panel(int column, int top, String title, List<Group> groups, boolean hasOneScale) {
        int left = column * PANEL;
        svg.title(left + MARGIN, top + ROW, title);
        double panelMax = groups.stream().mapToDouble(Group::max).max().orElse(0);
        int x = left + MARGIN + LABEL;
        int y = top + ROW + GAP;
        for (Group group : groups) {
            double max = hasOneScale ? panelMax : group.max();
            svg.text(x - GAP, y + ROW * servers.size() / 2.0 + 3, "end", group.label);
            for (int i = 0; i < servers.size(); i++, y += ROW) {
                double value = group.values.get(i);
                bar(x, y, value > 0 ? BAR * value / max : 0, i, group.format.apply(value));
            }
            y += GAP;
        }
        if (!hasOneScale) {
            svg.text(x, y + ROW - GAP, "start", "Each group has its own scale.");
            y += ROW;
        }
        return y + ROW;
    }

    private void bar(int x, int y, double width, int server, String label) {
        svg.add("<rect x='%d' y='%d' width='%.1f' height='%d' fill='%s'/>", x, y, width, ROW - 2, Svg.color(server));
        svg.text(x + width + 4, y + ROW - 4, "start", label);
    }
}
