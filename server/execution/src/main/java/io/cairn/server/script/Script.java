package io.cairn.server.script;

import io.cairn.engine.resp.ArgumentSplitter;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.TextBytes;
import io.cairn.server.lua.Compiler;
import io.cairn.server.lua.Prototype;
import io.cairn.server.lua.SyntaxError;
import io.cairn.server.lua.Watch;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;

/**
 * A compiled script.
 *
 * <p><i>Immutable.</i>
 *
 * @param digest SHA-1 of the complete text, as 40 lowercase hexadecimal digits
 * @param text the complete text
 * @param code the compiled text, without the shebang line
 * @param flags the flags declared in the shebang line
 */
record Script(String digest, byte[] text, Prototype code, ScriptFlags flags) {
    private static final String FLAGS = "flags=";
    private static final byte BINARY_CHUNK = 0x1B;

    /** A crafted script of this size can take 100 ms to compile. */
    private static final int MAX_BYTES_ON_LOOP = 64 << 10;

    /**
     * Compiles a script.
     *
     * @param mayRunLong whether this thread may run for a long time
     * @throws CommandException if the shebang line or the Lua code is invalid
     * @throws WouldBlockException if the script is too large to compile on an event loop
     */
    static Script of(byte[] text, boolean mayRunLong) {
        ScriptFlags flags = flags(text);
        if (!mayRunLong && text.length > MAX_BYTES_ON_LOOP) {
            throw WouldBlockException.INSTANCE;
        }
        byte[] code = flags.declared() ? Arrays.copyOfRange(text, firstLine(text), text.length) : text;
        String failure = "ERR Error compiling script (new function): ";
        return new Script(digest(text), text, compile(code, "@user_script", failure), flags);
    }

    /** Estimated heap usage. */
    long bytes() {
        return text.length + code.bytes();
    }

    /** As {@link #compile(byte[], String, String, Watch)}, within the memory limit of scripts. */
    static Prototype compile(byte[] code, String source, String failure) {
        LuaMemory memory = new LuaMemory();
        try {
            return compile(code, source, failure, new Watch() {
                @Override
                public void check() {}

                @Override
                public void checkAllocation(long bytes) {}

                @Override
                public long holds(long bytes) {
                    if (memory.refuses(bytes >> 10) != null) {
                        throw new CommandException("OOM the heap is too small to compile this script");
                    }
                    memory.reserve();
                    return LuaMemory.next(bytes);
                }
            });
        } finally {
            memory.settle(0);
        }
    }

    /** Compiles a chunk with the name {@code source}; error messages start with {@code failure}. */
    static Prototype compile(byte[] code, String source, String failure, Watch watch) {
        if (code.length > 0 && code[0] == BINARY_CHUNK) {
            throw new CommandException(failure + "binary chunks are not supported");
        }
        try {
            return Compiler.compile(code, source, watch);
        } catch (SyntaxError e) {
            throw new CommandException(failure + TextBytes.text(e.getMessage().getBytes(StandardCharsets.ISO_8859_1)));
        }
    }

    private static int firstLine(byte[] text) {
        int end = 0;
        while (end < text.length && text[end] != '\n') {
            end++;
        }
        return end;
    }

    /**
     * Parses the flags of the shebang line.
     *
     * @throws CommandException if the line is invalid
     */
    static ScriptFlags flags(byte[] text) {
        if (text.length < 2 || text[0] != '#' || text[1] != '!') {
            return ScriptFlags.NONE;
        }
        int end = firstLine(text);
        if (end == text.length) {
            throw new CommandException("ERR Invalid script shebang");
        }
        List<byte[]> words = ArgumentSplitter.split(text, 0, end);
        if (words == null || words.isEmpty()) {
            throw new CommandException("ERR Invalid engine in script shebang");
        }
        String engine = new String(words.get(0), StandardCharsets.UTF_8);
        if (!engine.equals("#!lua")) {
            throw new CommandException("ERR Unexpected engine in script shebang: " + engine);
        }
        return new ScriptFlags(true, flags(words.subList(1, words.size())));
    }

    private static Set<ScriptFlags.Flag> flags(List<byte[]> options) {
        Set<ScriptFlags.Flag> flags = EnumSet.noneOf(ScriptFlags.Flag.class);
        for (byte[] option : options) {
            String word = new String(option, StandardCharsets.UTF_8);
            if (!word.startsWith(FLAGS)) {
                throw new CommandException("ERR Unknown lua shebang option: " + word);
            }
            String names = word.substring(FLAGS.length());
            for (String name : names.isEmpty() ? List.<String>of() : List.of(names.split(",", -1))) {
                flags.add(ScriptFlags.named(name)
                        .orElseThrow(() -> new CommandException("ERR Unexpected flag in script shebang: " + name)));
            }
        }
        return flags;
    }

    /** SHA-1 in hexadecimal. */
    static String digest(byte[] text) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(text));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-1 is not available", e);
        }
    }
}
