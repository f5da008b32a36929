package io.cairn.server.rdb.report;

import io.cairn.server.logging.Printable;
import io.cairn.server.rdb.report.Treemap.Box;
import io.cairn.server.stats.PrefixTree.Prefix;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Formats a report as one HTML page with a treemap of the prefixes. The page has no script and no link, and its content
 * security policy forbids loading anything. All text from the data passes through {@link #text}.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class ReportPage {
    /** The treemap is laid out at this size in pixels, and scales with the window. */
    private static final Box CANVAS = new Box(0, 0, 1120, 560);

    private static final double LABEL_HEIGHT = 22;
    private static final double PADDING = 3;
    private static final double MIN_LABELLED_WIDTH = 36;

    /** The hues of neighbouring prefixes are the golden angle apart. */
    private static final int HUE_STEP = 137;

    private static final int FIRST_HUE = 210;

    private static final String HEAD = """
            <!DOCTYPE html>
            <html lang="en"><head><meta charset="utf-8">
            <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>Cairn data report</title>
            <style>
            body { font: 15px/1.45 system-ui, sans-serif; color: #1c2430; background: #fff; max-width: 1120px; margin: 2em auto; padding: 0 1em }
            h1 { margin-bottom: 0 } h2 { font-size: 1.15em; margin: 1.6em 0 .5em } p { color: #556; margin: .4em 0; overflow-wrap: anywhere }
            table { border-collapse: collapse; font-variant-numeric: tabular-nums }
            th, td { text-align: left; vertical-align: top; padding: .2em 2em .2em 0; border-bottom: 1px solid #e2e5ea }
            td { white-space: pre-wrap; overflow-wrap: anywhere }
            #treemap { position: relative; aspect-ratio: 2; font-size: 13px }
            #treemap div { position: absolute; box-sizing: border-box; border: 1px solid #fff; overflow: hidden;
              white-space: nowrap; text-overflow: ellipsis; text-indent: 4px; line-height: 20px }
            #treemap div:hover { border-color: #1c2430 }
            </style></head><body>
            <h1>Cairn data report</h1>
            """;

    private final StringBuilder html = new StringBuilder(HEAD);

    private ReportPage() {}

    /** Returns the page. */
    public static String of(Report report) {
        ReportPage page = new ReportPage();
        page.element("p", String.join(", ", report.sources()));
        List<Section> sections = Section.of(report);
        page.table(sections.get(0));
        if (report.bytes() > 0) {
            page.element("h2", "Size by prefix");
            page.html.append("<div id=\"treemap\">\n");
            page.boxes(report.prefixes(), report.bytes(), CANVAS, 0, FIRST_HUE);
            page.html.append("</div>\n");
            page.element(
                    "p",
                    "The area of a box is its size before compression. An asterisk stands for any ID. Point at a box for its details.");
        }
        sections.subList(1, sections.size()).forEach(page::table);
        return page.html.append("</body></html>\n").toString();
    }

    private void table(Section section) {
        element("h2", section.title());
        html.append("<table>\n");
        if (!section.columns().isEmpty()) {
            html.append("<tr>");
            section.columns().forEach(name -> element("th", name));
            html.append("</tr>\n");
        }
        for (List<String> row : section.rows()) {
            html.append("<tr>");
            for (int i = 0; i < row.size(); i++) {
                element(i == 0 && section.columns().isEmpty() ? "th" : "td", row.get(i));
            }
            html.append("</tr>\n");
        }
        html.append("</table>\n");
    }

    /** Draws prefixes into an area that stands for {@code bytes}, and a box for the keys that they leave. */
    private void boxes(List<Prefix> prefixes, long bytes, Box area, int level, int parentHue) {
        List<Long> sizes = new ArrayList<>(prefixes.stream().map(Prefix::bytes).toList());
        long rest = bytes - sizes.stream().mapToLong(Long::longValue).sum();
        if (rest > 0) {
            sizes.add(rest);
        }
        List<Box> boxes = Treemap.divide(area, sizes);
        for (int i = 0; i < prefixes.size(); i++) {
            Prefix prefix = Section.longest(prefixes.get(i));
            Box box = boxes.get(i);
            int hue = level == 0 ? (parentHue + i * HUE_STEP) % 360 : parentHue;
            String details = Section.size(prefix.bytes()) + ", " + Section.number(prefix.keys())
                    + (prefix.keys() == 1 ? " key" : " keys");
            box(box, "hsl(" + hue + " 55% " + Math.min(94, 70 + 9 * level) + "%)", prefix.prefix(), details);
            Box inner = new Box(
                    box.x() + PADDING,
                    box.y() + LABEL_HEIGHT,
                    box.width() - 2 * PADDING,
                    box.height() - LABEL_HEIGHT - PADDING);
            if (!prefix.prefixes().isEmpty() && inner.width() >= MIN_LABELLED_WIDTH && inner.height() >= LABEL_HEIGHT) {
                boxes(prefix.prefixes(), prefix.bytes(), inner, level + 1, hue);
            }
        }
        if (rest > 0) {
            box(boxes.get(prefixes.size()), "#e2e5ea", "other keys", Section.size(rest));
        }
    }

    private void box(Box box, String colour, String name, String details) {
        if (!(box.width() >= 1 && box.height() >= 1)) {
            return;
        }
        html.append(String.format(
                Locale.ROOT,
                "<div style=\"left:%.2f%%;top:%.2f%%;width:%.2f%%;height:%.2f%%;background:%s\" title=\"",
                100 * box.x() / CANVAS.width(),
                100 * box.y() / CANVAS.height(),
                100 * box.width() / CANVAS.width(),
                100 * box.height() / CANVAS.height(),
                colour));
        text(name + " (" + details + ")");
        html.append("\">");
        if (box.width() >= MIN_LABELLED_WIDTH && box.height() >= LABEL_HEIGHT) {
            element("b", name);
            text(" " + details);
        }
        html.append("</div>\n");
    }

    private void element(String tag, String text) {
        html.append('<').append(tag).append('>');
        text(text);
        html.append("</").append(tag).append('>');
    }

    private void text(String text) {
        Printable.of(text).chars().forEach(c -> {
            if ("<>&\"'".indexOf(c) >= 0) {
                html.append("&#").append(c).append(';');
            } else {
                html.append((char) c);
            }
        });
    }
}
