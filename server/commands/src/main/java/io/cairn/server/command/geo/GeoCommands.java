package io.cairn.server.command.geo;

import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.OW;
import static io.cairn.server.command.KeySpec.Access.RO;
import static io.cairn.server.command.KeySpec.Access.RW;
import static io.cairn.server.command.KeySpec.Access.UPDATE;

import io.cairn.engine.entry.ValueType;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.ElementSpec;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Reply;
import io.cairn.server.command.sortedsets.SortedSetCommands;
import io.cairn.server.command.sortedsets.SortedSetEffects;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The declarations of the geo commands, and the handlers of those that do not search.
 *
 * <p><i>Immutable.</i>
 */
public final class GeoCommands {
    private static final byte[] ZADD = "ZADD".getBytes(StandardCharsets.US_ASCII);

    private GeoCommands() {}

    /** All geo commands. */
    public static List<Command> commands() {
        List<Command> commands = new ArrayList<>();
        commands.add(declare("geoadd", -5, GeoCommands::geoadd, Flag.WRITE, Flag.DENYOOM)
                .logs("ZADD key [NX|XX] [CH] score member ...")
                .keys(KeySpec.one(1, RW, UPDATE))
                .elements(ElementSpec.every(3, 4))
                .build());
        commands.add(read("geodist", -4, GeoCommands::geodist)
                .elements(new ElementSpec(2, 3, 1))
                .build());
        commands.add(read("geohash", -2, GeoCommands::geohash)
                .elements(ElementSpec.from(2))
                .build());
        commands.add(read("geopos", -2, GeoCommands::geopos)
                .elements(ElementSpec.from(2))
                .build());
        searches(commands);
        return commands;
    }

    private static void searches(List<Command> commands) {
        commands.add(read("geosearch", -7, Search.Form.SEARCH::run).build());
        commands.add(declare("geosearchstore", -8, Search.Form.SEARCH_STORE::run, Flag.WRITE, Flag.DENYOOM)
                .keys(KeySpec.one(1, OW, UPDATE), KeySpec.one(2, RO, ACCESS))
                .logs(SortedSetEffects.DELETED, SortedSetEffects.STORED)
                .build());
        commands.add(mayStore("georadius", -6, Search.Form.RADIUS::run).build());
        commands.add(mayStore("georadiusbymember", -5, Search.Form.RADIUS_BY_MEMBER::run)
                .build());
        commands.add(read("georadius_ro", -6, Search.Form.RADIUS_RO::run).build());
        commands.add(read("georadiusbymember_ro", -5, Search.Form.RADIUS_BY_MEMBER_RO::run)
                .build());
    }

    private static Command.Builder declare(String name, int arity, Handler handler, Flag... flags) {
        return Command.of(name, arity, handler).flags(flags).group("geo");
    }

    private static Command.Builder read(String name, int arity, Handler handler) {
        return declare(name, arity, handler, Flag.READONLY).keys(KeySpec.one(1, RO, ACCESS));
    }

    private static Command.Builder mayStore(String name, int arity, Handler handler) {
        return declare(name, arity, handler, Flag.WRITE, Flag.DENYOOM, Flag.MOVABLEKEYS)
                .keys(
                        KeySpec.one(1, RO, ACCESS),
                        KeySpec.keyword("STORE", -arity, OW, UPDATE),
                        KeySpec.keyword("STOREDIST", -arity, OW, UPDATE))
                .logs(SortedSetEffects.DELETED, SortedSetEffects.STORED);
    }

    /** GEOADD is executed and logged as a ZADD with geohash scores. */
    private static Reply geoadd(Call call) {
        int first = 2;
        boolean nx = false;
        boolean xx = false;
        for (; first < call.count(); first++) {
            if (call.is(first, "nx")) {
                nx = true;
            } else if (call.is(first, "xx")) {
                xx = true;
            } else if (!call.is(first, "ch")) {
                break;
            }
        }
        if ((call.count() - first) % 3 != 0 || (nx && xx)) {
            throw CommandException.syntax();
        }
        List<byte[]> zadd = new ArrayList<>(Arrays.asList(call.args()).subList(0, first));
        zadd.set(0, ZADD);
        for (int i = first; i < call.count(); i += 3) {
            long score = GeoArguments.point(call, i).score();
            zadd.add(Long.toString(score).getBytes(StandardCharsets.US_ASCII));
            zadd.add(call.arg(i + 2));
        }
        Call adding = new Call(call.batch(), call.db(), zadd.toArray(new byte[0][]), call.caller());
        Reply reply = SortedSetCommands.zadd(adding);
        adding.finish();
        return reply;
    }

    private static Reply geodist(Call call) {
        if (call.count() > 5) {
            throw CommandException.syntax();
        }
        double unitMeters = call.count() == 5 ? GeoArguments.unitMeters(call, 4) : 1;
        byte[] row = call.read(1, ValueType.ZSET);
        Point from = GeoArguments.member(call, row, 2);
        Point to = GeoArguments.member(call, row, 3);
        return from == null || to == null ? Reply.NULL : Numerals.distance(from.metersTo(to) / unitMeters);
    }

    private static Reply geohash(Call call) {
        byte[] row = call.read(1, ValueType.ZSET);
        List<Reply> hashes = new ArrayList<>(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            Point point = GeoArguments.member(call, row, i);
            hashes.add(point == null ? Reply.NULL : Reply.bulk(point.geohash()));
        }
        return Reply.array(hashes);
    }

    private static Reply geopos(Call call) {
        byte[] row = call.read(1, ValueType.ZSET);
        List<Reply> points = new ArrayList<>(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            Point point = GeoArguments.member(call, row, i);
            points.add(point == null ? Reply.NULL_ARRAY : Numerals.coordinates(point));
        }
        return Reply.array(points);
    }
}
