package io.cairn.server.json;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** A plain JSON tree in memory. Strings are kept as canonical text, in which each character stands for one byte. */
final class Tree {
    /** Canonical pieces of strings: ASCII, escapes, structural characters, and UTF-8 of two and four bytes. */
    private static final List<String> PIECES =
            List.of("abcdefgh", "\\\"", "\\\\", "\\u0001", "],{:", "\u00c3\u00a9", "\u00f0\u009f\u0098\u0080");

    /** The opening bracket or quote, or '0' for an integer. */
    final char kind;

    final List<String> names = new ArrayList<>();
    final List<Tree> children = new ArrayList<>();
    final StringBuilder characters = new StringBuilder();
    long number;

    Tree(char kind) {
        this.kind = kind;
    }

    /** Returns a value of very roughly the given length. */
    static Tree random(Random random, int bytes) {
        Tree tree = new Tree((bytes < 20 ? "0\"0\"[{" : "[{[{\"").charAt(random.nextInt(bytes < 20 ? 6 : 5)));
        tree.number = random.nextInt(2000) - 1000L;
        while (tree.kind == '"' && tree.characters.length() < bytes) {
            tree.characters.append(PIECES.get(random.nextInt(PIECES.size())));
        }
        int items = bytes < 20 ? 0 : 1 + random.nextInt(random.nextBoolean() ? 4 : Math.min(1500, bytes / 10));
        for (int i = 0; tree.isContainer() && i < items; i++) {
            tree.add(name(random), random(random, bytes / (items + 1)));
        }
        return tree;
    }

    /** Returns a new name, which is sometimes longer than a page. */
    static String name(Random random) {
        return Long.toString(random.nextLong(), 36) + (random.nextInt(3000) == 0 ? "n".repeat(9000) : "");
    }

    boolean isContainer() {
        return kind == '[' || kind == '{';
    }

    void add(String name, Tree child) {
        if (kind == '{') {
            names.add(name);
        }
        children.add(child);
    }

    /** Removes an item. The last member of an object takes its place. */
    Tree remove(int position) {
        if (kind == '[') {
            return children.remove(position);
        }
        int last = children.size() - 1;
        names.set(position, names.get(last));
        names.remove(last);
        Tree removed = children.set(position, children.get(last));
        children.remove(last);
        return removed;
    }

    /** Returns the step of a path that selects an item. */
    String step(int position) {
        return kind == '[' ? "[" + position + "]" : "['" + names.get(position) + "']";
    }

    @Override
    public String toString() {
        return appendTo(new StringBuilder()).toString();
    }

    private StringBuilder appendTo(StringBuilder text) {
        if (!isContainer()) {
            return kind == '0'
                    ? text.append(number)
                    : text.append('"').append(characters).append('"');
        }
        text.append(kind);
        for (int i = 0; i < children.size(); i++) {
            text.append(i == 0 ? "" : ",").append(kind == '{' ? '"' + names.get(i) + "\":" : "");
            children.get(i).appendTo(text);
        }
        return text.append(kind == '[' ? ']' : '}');
    }
}
