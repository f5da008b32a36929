package io.cairn.server.monitoring;

/**
 * Builds an HTML page. Everything that is added as text is escaped.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Html {
    private final StringBuilder page = new StringBuilder();

    /** Adds markup without escaping. It must not contain untrusted input. */
    Html add(String markup) {
        page.append(markup);
        return this;
    }

    /** Adds escaped text. */
    Html text(String text) {
        text.chars().forEach(c -> {
            switch (c) {
                case '<' -> page.append("&lt;");
                case '>' -> page.append("&gt;");
                case '&' -> page.append("&amp;");
                case '"' -> page.append("&quot;");
                case '\'' -> page.append("&#39;");
                default -> page.append(c < ' ' || c == 0x7f ? '\uFFFD' : (char) c);
            }
        });
        return this;
    }

    /** Adds an element with text content. */
    Html element(String name, String text) {
        return add("<" + name + ">").text(text).add("</" + name + ">");
    }

    /** Adds a section with a heading; {@code content} adds the rest. */
    void section(String heading, Runnable content) {
        add("<section>").element("h2", heading);
        content.run();
        add("</section>\n");
    }

    /** Adds a table row with a heading and cells. */
    Html row(String heading, String... cells) {
        add("<tr><th scope=row>").text(heading).add("</th>");
        for (String cell : cells) {
            element("td", cell);
        }
        return add("</tr>\n");
    }

    /** Starts a table with the given column headings, if any. */
    Html table(String... headings) {
        add("<div class=wide><table><thead><tr>");
        for (String heading : headings) {
            add("<th scope=col>").text(heading).add("</th>");
        }
        return add("</tr></thead><tbody>\n");
    }

    Html endTable() {
        return add("</tbody></table></div>\n");
    }

    @Override
    public String toString() {
        return page.toString();
    }
}
