package io.cairn.engine.types.json;

import io.cairn.engine.types.spi.ValueCommands;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/**
 * Turns the text of a document into commands of bounded size that rebuild it. A long value is created empty and then
 * filled with JSON.ARRAPPEND, JSON.MSET or JSON.STRAPPEND, which Redis and Valkey also understand.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class DocumentCommands implements TextSplitter.Listener {
    private static final int WHOLE_VALUE_BYTES = 64 << 10;
    private static final int READ_BYTES = 256 << 10;
    private static final int MAX_ARGUMENTS = 1536;
    private static final byte[] ROOT = {'$'};

    /** A value that has been created and is being filled. */
    private static final class Open {
        final byte opening;
        final byte[] path;
        long items;

        Open(byte opening, byte[] path) {
            this.opening = opening;
            this.path = path;
        }
    }

    private final InputStream text;
    private final ValueCommands commands;
    private final byte[] key;
    private final Deque<Open> stack = new ArrayDeque<>();
    private final List<byte[]> arguments = new ArrayList<>();
    private final TextSplitter splitter = new TextSplitter(WHOLE_VALUE_BYTES, this);
    private List<byte[][]> ready = new ArrayList<>();
    private long argumentBytes;
    private boolean isAtEnd;

    DocumentCommands(InputStream text, ValueCommands commands) {
        this.text = text;
        this.commands = commands;
        this.key = commands.of("JSON.SET")[1];
    }

    boolean isAtEnd() {
        return isAtEnd;
    }

    /** Reads more of the text, and returns at least one command unless it has ended. */
    List<byte[][]> next() throws IOException {
        ready = new ArrayList<>();
        while (ready.isEmpty() && !isAtEnd) {
            byte[] part = text.readNBytes(READ_BYTES);
            isAtEnd = part.length < READ_BYTES;
            if (isAtEnd) {
                splitter.finish(part, 0, part.length);
            } else {
                splitter.write(part, 0, part.length);
            }
        }
        return ready;
    }

    @Override
    public void value(byte[] bytes, int name, int from, int to) {
        add(bytes, name, from, Arrays.copyOfRange(bytes, from, to));
    }

    @Override
    public void open(byte[] bytes, int name, int from) {
        Open value = new Open(bytes[from], path(bytes, name, from));
        add(bytes, name, from, new byte[] {value.opening, JsonText.closing(value.opening)});
        flush();
        stack.push(value);
    }

    @Override
    public void characters(byte[] bytes, int from, int to) {
        byte[] string = new TextBuffer(to - from + 2L)
                .add('"')
                .add(bytes, from, to)
                .add('"')
                .toArray();
        ready.add(commands.of("JSON.STRAPPEND", stack.element().path, string));
    }

    @Override
    public void close() {
        flush();
        stack.pop();
    }

    private void add(byte[] bytes, int name, int from, byte[] value) {
        Open parent = stack.peek();
        if (parent == null) {
            ready.add(commands.of("JSON.SET", ROOT, value));
            return;
        }
        if (parent.opening == '{') {
            if (!arguments.isEmpty()) {
                argument(key);
            }
            argument(path(bytes, name, from));
        }
        argument(value);
        parent.items++;
        if (arguments.size() >= MAX_ARGUMENTS || argumentBytes >= WHOLE_VALUE_BYTES) {
            flush();
        }
    }

    private void argument(byte[] argument) {
        arguments.add(argument);
        argumentBytes += argument.length;
    }

    private void flush() {
        if (!arguments.isEmpty()) {
            Open value = stack.element();
            ready.add(
                    value.opening == '{'
                            ? commands.of("JSON.MSET", arguments)
                            : commands.of("JSON.ARRAPPEND", value.path, arguments));
            arguments.clear();
            argumentBytes = 0;
        }
    }

    /** Returns the path of the next item of the open container. */
    private byte[] path(byte[] bytes, int name, int from) {
        Open parent = stack.peek();
        if (parent == null) {
            return ROOT;
        }
        TextBuffer path = new TextBuffer(0).add(parent.path).add('[');
        if (parent.opening == '[') {
            return path.addAscii(Long.toString(parent.items)).add(']').toArray();
        }
        path.add('"');
        for (byte b : JsonText.unquote(bytes, name, from - 1)) {
            (b == '"' || b == '\\' ? path.add('\\') : path).add(b);
        }
        return path.add('"').add(']').toArray();
    }
}
