package io.cairn.server.backup.restore;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.resp.RequestEncoder;
import io.cairn.platform.time.Clock;
import io.cairn.server.command.Reply;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replies of EXPORT. Each is an array of bulk strings that stands for one call of an {@link ExportOutput}.
 *
 * <pre>
 *   replies := frame* (end | error)
 *   frame   := "databases" db* | "select" db | "command" argument+ | "confirm" | "rdb" bytes | "note" text
 *            | "missing" name | "alive"
 *   end     := "end" keys expired missing examined offset [position]
 * </pre>
 *
 * <p><i>Confined to the exporting thread.</i>
 */
public final class ExportFrames implements ExportOutput {
    private static final long KEEPALIVE_MILLIS = 1000;
    private static final int END_NUMBERS = 5;

    private final OutputStream out;
    private final Clock clock;
    private final Runnable check;
    private long aliveMillis;

    /** @param check runs before each frame and with each {@link #keepAlive}; an exception from it ends the export */
    public ExportFrames(OutputStream out, Clock clock, Runnable check) {
        this.out = out;
        this.clock = clock;
        this.check = check;
        this.aliveMillis = clock.monotonicMillis();
    }

    /** Returns the last reply of a complete export. */
    public static Reply end(Exported result) {
        LongStream numbers =
                LongStream.of(result.keys(), result.expired(), result.missing(), result.examined(), result.offset());
        return Reply.array(
                Stream.of(Stream.of("end"), numbers.mapToObj(Long::toString), Stream.ofNullable(result.position()))
                        .flatMap(words -> words)
                        .<Reply>map(Reply::bulk)
                        .toList());
    }

    /** Passes a reply to an output. Returns the result if it was the last one, and otherwise null. */
    public static @Nullable Exported replay(List<Object> reply, ExportOutput output) throws IOException {
        if (reply.isEmpty() || !reply.stream().allMatch(byte[].class::isInstance)) {
            throw unexpected();
        }
        byte[][] args = reply.subList(1, reply.size()).toArray(new byte[0][]);
        switch (text((byte[]) reply.get(0))) {
            case "databases" ->
                output.databases(
                        LongStream.of(numbers(args)).mapToObj(db -> (int) db).toList());
            case "select" -> output.select((int) numbers(counted(args, 1))[0]);
            case "command" -> output.command(args);
            case "confirm" -> output.confirm();
            case "rdb" -> output.rdb(counted(args, 1)[0]);
            case "note" -> output.note(text(counted(args, 1)[0]));
            case "missing" -> output.missing(counted(args, 1)[0]);
            case "alive" -> output.keepAlive();
            case "end" -> {
                String position = args.length == END_NUMBERS + 1 ? text(args[END_NUMBERS]) : null;
                long[] counts =
                        numbers(position == null ? counted(args, END_NUMBERS) : Arrays.copyOf(args, END_NUMBERS));
                return new Exported(counts[0], counts[1], counts[2], counts[3], counts[4], position);
            }
            default -> throw unexpected();
        }
        return null;
    }

    private static byte[][] counted(byte[][] args, int count) throws IOException {
        if (args.length != count) {
            throw unexpected();
        }
        return args;
    }

    private static long[] numbers(byte[][] args) throws IOException {
        if (!Stream.of(args).allMatch(arg -> text(arg).matches("[0-9]{1,18}"))) {
            throw unexpected();
        }
        return Stream.of(args).mapToLong(arg -> Long.parseLong(text(arg))).toArray();
    }

    private static IOException unexpected() {
        return new IOException("unexpected reply to EXPORT");
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private void frame(String kind, byte[]... args) throws IOException {
        check.run();
        RequestEncoder.writeHeader(out, '*', args.length + 1);
        RequestEncoder.writeArgument(out, ascii(kind));
        for (byte[] arg : args) {
            RequestEncoder.writeArgument(out, arg);
        }
    }

    @Override
    public void databases(List<Integer> withKeys) throws IOException {
        frame("databases", withKeys.stream().map(db -> ascii(db.toString())).toArray(byte[][]::new));
    }

    @Override
    public void select(int db) throws IOException {
        frame("select", ascii(Integer.toString(db)));
    }

    @Override
    public void command(byte[]... args) throws IOException {
        frame("command", args);
    }

    @Override
    public void confirm() throws IOException {
        frame("confirm");
    }

    @Override
    public void rdb(byte[] bytes) throws IOException {
        frame("rdb", bytes);
    }

    @Override
    public void note(String text) throws IOException {
        frame("note", text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void missing(byte[] name) throws IOException {
        frame("missing", name);
    }

    @Override
    public void keepAlive() throws IOException {
        check.run();
        if (clock.monotonicMillis() - aliveMillis >= KEEPALIVE_MILLIS) {
            frame("alive");
            out.flush();
            aliveMillis = clock.monotonicMillis();
        }
    }
}
