package io.cairn.engine.types.bloom;

import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.types.spi.ValueCommands;
import io.cairn.platform.files.ExternalSort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Sends the commands that recreate a filter whose fields come from an RDB stream. The first command needs the parameters of
 * all layers, so the pages wait for those, in a temporary file if they are many.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class BloomRewrite {
    private final BloomHeader header;
    private final ValueCommands commands;
    private final ValueCommands.Output output;
    private final int runBytes;
    private final ByteArrayOutputStream run = new ByteArrayOutputStream();
    private long runStart;

    private BloomRewrite(BloomHeader header, ValueCommands commands, ValueCommands.Output output, int runBytes) {
        this.header = header;
        this.commands = commands;
        this.output = output;
        this.runBytes = runBytes;
    }

    /** @param runBytes the length of the bitmap after which a command ends */
    static void send(ModuleValue value, ValueCommands commands, ValueCommands.Output output, int runBytes)
            throws IOException {
        try (ExternalSort pages = new ExternalSort(Path.of(System.getProperty("java.io.tmpdir")))) {
            byte[] row = new BloomLoader(
                            value,
                            () -> 1,
                            (key, page) -> pages.add(ByteBuffer.allocate(key.length + page.length)
                                    .put(key)
                                    .put(page)
                                    .array()))
                    .load(-1);
            BloomHeader header = BloomRows.header(row);
            output.command(commands.of(LoadChunk.NAME, LoadChunk.HEADER, header.encode()));
            BloomRewrite rewrite = new BloomRewrite(header, commands, output, runBytes);
            if (header.bytes() <= BloomRows.MAX_PACKED_BYTES) {
                rewrite.add(0, BloomRows.bitmap(row, header), 0);
            }
            ExternalSort.Records sorted = pages.sorted();
            for (byte[] page = sorted.next(); page != null; page = sorted.next()) {
                rewrite.add(BloomRows.offset(Arrays.copyOf(page, BloomRows.KEY_BYTES)), page, BloomRows.KEY_BYTES);
            }
            rewrite.flush();
        }
    }

    /** Adds the bitmap at an offset, which is in an array from an index on. A command stays within one layer. */
    private void add(long offset, byte[] bytes, int index) throws IOException {
        long end = Math.min(offset + bytes.length - index, header.bytes());
        for (long from = offset; from < end; ) {
            if (from != runStart + run.size() || from == header.layerEnd(runStart) || run.size() >= runBytes) {
                flush();
                runStart = from;
            }
            long to = Math.min(end, header.layerEnd(from));
            run.write(bytes, index + (int) (from - offset), (int) (to - from));
            from = to;
        }
    }

    private void flush() throws IOException {
        if (run.size() > 0) {
            output.command(new BitmapReader.Run(runStart, run.toByteArray()).command(commands));
            run.reset();
        }
    }
}
