package io.cairn.bench.report;

import java.util.List;
import java.util.Locale;

/**
 * An SVG image on a white background, which is built element by element.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Svg {
    private static final List<String> COLORS =
            List.of("#0b62a4", "#d9730d", "#6b6b6b", "#2e8b57", "#8e5bb5", "#b5383b", "#5bb0d9", "#b59b2a");

    private final StringBuilder elements = new StringBuilder();

    /** Returns the color of a series. */
    public static String color(int index) {
        return COLORS.get(index % COLORS.size());
    }

    /** Adds an element, given as a format string. */
    public void add(String format, Object... values) {
        elements.append(String.format(Locale.ROOT, format, values)).append('\n');
    }

    /** Adds a label. The anchor is {@code start}, {@code middle} or {@code end}. */
    public void text(double x, double y, String anchor, String text) {
        add("<text x='%.1f' y='%.1f' text-anchor='%s'>%s</text>", x, y, anchor, escaped(text));
    }

    /** Adds the title of a panel. */
    public void title(int x, int y, String text) {
        add("<text x='%d' y='%d' font-weight='bold'>%s</text>", x, y, escaped(text));
    }

    private static String escaped(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;");
    }

    /** Returns the image with the given size. */
    public String document(int width, int height) {
        String size = "width='" + width + "' height='" + height + "'";
        return "<svg xmlns='http://www.w3.org/2000/svg' " + size + " font-family='sans-serif' font-size='12'>\n<rect "
                + size + " fill='white'/>\n" + elements + "</svg>\n";
    }
}
