package io.cairn.server.command.geo;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.types.element.Scored;
import io.cairn.engine.types.zset.ScoredCursor;
import io.cairn.engine.types.zset.SortedSets;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Parts;
import io.cairn.server.command.Reply;
import io.cairn.server.command.sortedsets.SortedSetCommands;
import io.cairn.server.command.sortedsets.SortedSetEffects;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * GEOSEARCH, GEORADIUS and their variants.
 *
 * <p>Parsing the arguments also looks up members in the sorted set. It follows the order of Redis, which determines the
 * error that is reported.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Search {
    /** The commands. */
    enum Form {
        SEARCH,
        SEARCH_STORE,
        RADIUS,
        RADIUS_RO,
        RADIUS_BY_MEMBER,
        RADIUS_BY_MEMBER_RO;

        Reply run(Call call) {
            return new Search(call, this).run();
        }

        private boolean isSearch() {
            return this == SEARCH || this == SEARCH_STORE;
        }

        private boolean mayStore() {
            return this == RADIUS || this == RADIUS_BY_MEMBER;
        }
    }

    private enum Order {
        NONE,
        ASCENDING,
        DESCENDING
    }

    /** The heap for the position and distance of a member that has been found. */
    private static final long FOUND_BYTES = 64;

    private final Call call;
    private final Form form;
    private final int source;
    private byte @Nullable [] row;
    private byte @Nullable [] store;
    private boolean storeDistances;
    private @Nullable Point center;
    private Area.@Nullable Shape shape;
    private boolean fromMember;
    private boolean fromPoint;
    private boolean byRadius;
    private boolean byBox;
    private boolean byPolygon;
    private boolean withDistances;
    private boolean withHashes;
    private boolean withCoordinates;
    private Order order = Order.NONE;
    private long count;
    private boolean any;

    private Search(Call call, Form form) {
        this.call = call;
        this.form = form;
        this.source = form == Form.SEARCH_STORE ? 2 : 1;
    }

    private Reply run() {
        row = call.read(source, ValueType.ZSET);
        parse(fixedArguments());
        check();
        List<Found> found = row == null ? List.of() : find(row);
        byte[] into = store;
        return into == null ? reply(found) : store(into, found);
    }

    /** Parses the arguments before the options and returns the index of the first option. */
    private int fixedArguments() {
        return switch (form) {
            case SEARCH -> 2;
            case SEARCH_STORE -> {
                store = call.arg(1);
                yield 3;
            }
            case RADIUS, RADIUS_RO -> {
                center = GeoArguments.point(call, 2);
                shape = GeoArguments.circle(call, 4);
                yield 6;
            }
            case RADIUS_BY_MEMBER, RADIUS_BY_MEMBER_RO -> {
                if (row != null) {
                    center = member(row, 2);
                    shape = GeoArguments.circle(call, 3);
                }
                yield 5;
            }
        };
    }

    private Point member(byte[] stored, int index) {
        Point point = GeoArguments.member(call, stored, index);
        if (point == null) {
            throw new CommandException("ERR could not decode requested zset member");
        }
        return point;
    }

    private void parse(int first) {
        for (int at = first; at < call.count(); at++) {
            int left = call.count() - at - 1;
            if (call.is(at, "withdist")) {
                withDistances = true;
            } else if (call.is(at, "withhash")) {
                withHashes = true;
            } else if (call.is(at, "withcoord")) {
                withCoordinates = true;
            } else if (call.is(at, "any")) {
                any = true;
            } else if (call.is(at, "asc")) {
                order = Order.ASCENDING;
            } else if (call.is(at, "desc")) {
                order = Order.DESCENDING;
            } else if (call.is(at, "count") && left > 0) {
                count = call.integer(++at);
                if (count <= 0) {
                    throw new CommandException("ERR COUNT must be > 0");
                }
            } else {
                int used = form.isSearch() ? searchOption(at, left) : storeOption(at, left);
                if (used == 0) {
                    throw CommandException.syntax();
                }
                at += used - 1;
            }
        }
    }

    /** Parses a GEORADIUS option. Returns the number of arguments consumed, or 0 if the option is unknown. */
    private int storeOption(int at, int left) {
        boolean distances = call.is(at, "storedist");
        if (!form.mayStore() || left == 0 || (!distances && !call.is(at, "store"))) {
            return 0;
        }
        store = call.arg(at + 1);
        storeDistances = distances;
        return 2;
    }

    /** Parses a GEOSEARCH option. Returns the number of arguments consumed, or 0 if the option is unknown. */
    private int searchOption(int at, int left) {
        if (call.is(at, "frommember") && left >= 1 && !fromPoint && !byPolygon) {
            byte[] stored = row;
            center = stored == null ? null : member(stored, at + 1);
            fromMember = true;
            return 2;
        }
        if (call.is(at, "fromlonlat") && left >= 2 && !fromMember && !byPolygon) {
            center = GeoArguments.point(call, at + 1);
            fromPoint = true;
            return 3;
        }
        if (call.is(at, "byradius") && left >= 2 && !byBox && !byPolygon) {
            shape = GeoArguments.circle(call, at + 1);
            byRadius = true;
            return 3;
        }
        if (call.is(at, "bybox") && left >= 3 && !byRadius && !byPolygon) {
            shape = GeoArguments.box(call, at + 1);
            byBox = true;
            return 4;
        }
        if (call.is(at, "bypolygon") && left >= 1 && !fromMember && !fromPoint && !byRadius && !byBox) {
            Polygon polygon = GeoArguments.polygon(call, at + 1);
            center = polygon.center();
            shape = polygon;
            byPolygon = true;
            return 2 + 2 * polygon.vertices().size();
        }
        if (form == Form.SEARCH_STORE && call.is(at, "storedist")) {
            storeDistances = true;
            return 1;
        }
        return 0;
    }

    private void check() {
        if (store != null && (withDistances || withHashes || withCoordinates)) {
            String what = form == Form.SEARCH_STORE ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS";
            throw new CommandException(
                    "ERR " + what + " is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
        }
        if (form.isSearch() && !fromMember && !fromPoint && !byPolygon) {
            throw new CommandException(
                    "ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for " + call.text(0));
        }
        if (form.isSearch() && !byRadius && !byBox && !byPolygon) {
            throw new CommandException("ERR exactly one of BYRADIUS and BYBOX can be specified for " + call.text(0));
        }
        if (any && count == 0) {
            throw new CommandException("ERR the ANY argument requires COUNT argument");
        }
    }

    /** The members in the area, up to COUNT, in the requested order or else in cell order. */
    private List<Found> find(byte[] stored) {
        Area area = new Area(Objects.requireNonNull(center), Objects.requireNonNull(shape));
        List<Found> found = new ArrayList<>();
        HeapReservation reservation = call.batch().needs().gather(0);
        for (GeoCell cell : area.cells()) {
            if (!collect(stored, area, cell, found, reservation)) {
                break;
            }
        }
        int wanted = count == 0 ? found.size() : (int) Math.min(count, found.size());
        if (order != Order.NONE || (count > 0 && !any)) {
            Found.sort(found, wanted, order == Order.DESCENDING);
        }
        return found.subList(0, wanted);
    }

    /** Adds the members of a cell that are in the area. Returns false once enough have been found. */
    private boolean collect(byte[] stored, Area area, GeoCell cell, List<Found> found, HeapReservation reservation) {
        try (ScoredCursor members = SortedSets.byScore(call.batch(), stored, cell.scores(), false, 0)) {
            while (members.next()) {
                Scored scored = members.current();
                Point point = Point.ofScore(scored.score());
                double meters = area.metersIfInside(point);
                if (!Double.isNaN(meters)) {
                    reservation.add(FOUND_BYTES + scored.end() - scored.start());
                    found.add(new Found(scored, point, meters));
                    if (any && found.size() >= count) {
                        return false;
                    }
                }
            }
        }
        return true;
    }

    private double inUnits(Found found) {
        return found.meters() / Objects.requireNonNull(shape).unitMeters();
    }

    private Reply reply(List<Found> all) {
        if (!withDistances && !withHashes && !withCoordinates) {
            return Reply.array(all.stream().map(Search::name).toList());
        }
        Parts replies = call.parts(0);
        for (Found found : all) {
            List<Reply> fields = new ArrayList<>(4);
            fields.add(name(found));
            if (withDistances) {
                fields.add(Numerals.distance(inUnits(found)));
            }
            if (withHashes) {
                fields.add(Reply.integer((long) found.scored().score()));
            }
            if (withCoordinates) {
                fields.add(Numerals.coordinates(found.point()));
            }
            replies.add(Reply.array(fields));
        }
        return Reply.array(replies.list());
    }

    private static Reply name(Found found) {
        Scored scored = found.scored();
        return new Reply.Bulk(scored.bytes(), scored.start(), scored.end());
    }

    /**
     * Stores the results and logs them explicitly. A distance, and thus whether a member is in the area at all, depends
     * on the last bit of a sine, which the C library of a replica may round differently.
     */
    private Reply store(byte[] into, List<Found> all) {
        List<Scored> members = new ArrayList<>(all.size());
        for (Found found : all) {
            Scored scored = found.scored();
            members.add(
                    storeDistances ? new Scored(scored.bytes(), scored.start(), scored.end(), inUnits(found)) : scored);
        }
        boolean replaces = call.batch().write(call.db(), into) != null;
        Reply reply =
                SortedSetCommands.store(call, form.isSearch() ? "geosearchstore" : "georadiusstore", into, members);
        SortedSetEffects.stored(call, into, replaces, members);
        return reply;
    }
}
