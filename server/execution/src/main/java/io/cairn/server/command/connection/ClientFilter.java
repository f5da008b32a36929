package io.cairn.server.command.connection;

import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Numbers;
import io.cairn.server.session.Session;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The filters of CLIENT LIST and CLIENT KILL, as in Valkey 9.1. A client must match all filters. If a filter is
 * repeated, the last one applies. Most filters have a negated form, {@code NOT-...}.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ClientFilter {
    private static final String NOT = "not-";
    private static final String FLAGS = "AbBcdeEiIMNOPrRStTuUx";

    private final Call call;
    private final Predicate<String> isUser;
    private final long nowMillis;
    private final Map<String, Predicate<Session>> accepted = new HashMap<>();
    private boolean skipsCaller;
    private int at = 2;

    private ClientFilter(Call call, Predicate<String> isUser, boolean skipsCaller) {
        this.isUser = isUser;
        this.call = call;
        this.nowMillis = call.batch().clock().monotonicMillis();
        this.skipsCaller = skipsCaller;
    }

    /** Parses the filters that follow the subcommand; {@code skipsCaller} is the default of SKIPME. */
    static Predicate<Session> parse(Call call, Predicate<String> isUser, boolean skipsCaller) {
        ClientFilter filter = new ClientFilter(call, isUser, skipsCaller);
        while (filter.at < call.count()) {
            filter.option();
        }
        Session self = filter.skipsCaller ? Session.of(call) : null;
        return session -> session != self && filter.accepted.values().stream().allMatch(each -> each.test(session));
    }

    private void option() {
        if (at + 1 >= call.count()) {
            throw CommandException.syntax();
        }
        String name = call.text(at).toLowerCase(Locale.ROOT);
        boolean isOpposite = name.startsWith(NOT);
        int value = at + 1;
        at += 2;
        Predicate<Session> accepts = isOpposite
                ? byAttribute(name.substring(NOT.length()), value).negate()
                : switch (name) {
                    case "skipme" -> skip(value);
                    case "maxage" -> {
                        long seconds = seconds("maxage", value);
                        yield session -> nowMillis / 1000 - session.createdMillis() / 1000 >= seconds;
                    }
                    case "idle" -> {
                        long seconds = seconds("idle", value);
                        yield session -> nowMillis / 1000 - session.lastActiveMillis() / 1000 >= seconds;
                    }
                    default -> byAttribute(name, value);
                };
        accepted.put(name, accepts);
    }

    private Predicate<Session> skip(int value) {
        skipsCaller = call.is(value, "yes");
        if (!skipsCaller && !call.is(value, "no")) {
            throw CommandException.syntax();
        }
        return session -> true;
    }

    private long seconds(String name, int value) {
        long seconds = Numbers.parseLongOr(call.arg(value), Long.MIN_VALUE);
        if (seconds == Long.MIN_VALUE) {
            throw new CommandException("ERR " + name + " is not an integer or out of range");
        }
        if (seconds <= 0) {
            throw new CommandException("ERR " + name + " should be greater than 0");
        }
        return seconds;
    }

    private Predicate<Session> byAttribute(String name, int value) {
        String text = call.text(value);
        return switch (name) {
            case "id" -> ids(value);
            case "type" -> {
                Session.Kind kind = kind(value);
                yield session -> session.kind() == kind;
            }
            case "addr" -> session -> session.address().equals(text);
            case "laddr" -> session -> session.localAddress().equals(text);
            case "ip" -> session -> host(session.address()).equals(text);
            case "name" -> session -> session.name().equals(text);
            case "lib-name" -> session -> session.libraryName().equals(text);
            case "lib-ver" -> session -> session.libraryVersion().equals(text);
            case "user" -> {
                if (!isUser.test(text)) {
                    throw new CommandException("ERR No such user '" + text + "'");
                }
                yield session -> session.account().name().equals(text);
            }
            case "db" -> database(value);
            case "flags" -> {
                requireKnown("flags", text, FLAGS);
                yield session -> hasAll(ClientLine.flags(session), text);
            }
            case "capa" -> {
                requireKnown("capa", text, "r");
                yield session -> text.isEmpty() || session.followsRedirects();
            }
            default -> throw CommandException.syntax();
        };
    }

    private Predicate<Session> ids(int first) {
        Set<Long> ids = new HashSet<>();
        long id = Numbers.parseLongOr(call.arg(first), 0);
        for (at = first + 1; ; at++) {
            if (id <= 0) {
                throw new CommandException("ERR client-id should be greater than 0");
            }
            ids.add(id);
            id = at < call.count() ? Numbers.parseLongOr(call.arg(at), Long.MIN_VALUE) : Long.MIN_VALUE;
            if (id == Long.MIN_VALUE) { // the next option
                return session -> ids.contains(session.id());
            }
        }
    }

    private Predicate<Session> database(int value) {
        long db = Numbers.parseLongOr(call.arg(value), Long.MIN_VALUE);
        if (db == Long.MIN_VALUE) {
            throw new CommandException("ERR DB is not an integer or out of range");
        }
        int databases = call.batch().databases();
        if (db < 0 || db >= databases) {
            throw new CommandException("ERR DB number should be between 0 and " + (databases - 1));
        }
        return session -> session.db() == db;
    }

    private Session.Kind kind(int value) {
        return switch (call.text(value).toLowerCase(Locale.ROOT)) {
            case "normal" -> Session.Kind.NORMAL;
            case "master", "primary" -> Session.Kind.MASTER;
            case "replica", "slave" -> Session.Kind.REPLICA;
            case "pubsub" -> Session.Kind.PUBSUB;
            default -> throw new CommandException("ERR Unknown client type '" + call.text(value) + "'");
        };
    }

    private static void requireKnown(String what, String letters, String known) {
        if (!hasAll(known, letters)) {
            throw new CommandException("ERR Unknown " + what + " found in the provided filter: " + letters);
        }
    }

    private static boolean hasAll(String all, String letters) {
        return letters.chars().allMatch(letter -> all.indexOf(letter) >= 0);
    }

    /** Strips the port and any IPv6 brackets from an address. */
    private static String host(String address) {
        String host = address.substring(0, Math.max(0, address.lastIndexOf(':')));
        return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
    }
}
