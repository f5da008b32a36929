package io.cairn.server.command.sortedsets;

import io.cairn.engine.types.element.Scored;
import io.cairn.server.command.Call;
import io.cairn.server.command.Doubles;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Logs the affected members explicitly, for commands that might select different members on another server.
 *
 * <p><i>Immutable.</i>
 */
public final class SortedSetEffects {
    /** The logged form for removed members. */
    static final String REMOVED = "ZREM key member ...";
    /** The form that is logged first if a stored sorted set replaces another value. */
    public static final String DELETED = "DEL key";
    /** The logged form for a stored sorted set. */
    public static final String STORED = "ZADD key score member ...";

    private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] ZADD = "ZADD".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] ZREM = "ZREM".getBytes(StandardCharsets.US_ASCII);
    private static final int MEMBERS_PER_EFFECT = 1024;

    private SortedSetEffects() {}

    static void removed(Call call, byte[] key, List<Scored> members) {
        for (int from = 0; from < members.size(); from += MEMBERS_PER_EFFECT) {
            List<byte[]> effect = new ArrayList<>(List.of(ZREM, key));
            for (Scored member : members.subList(from, Math.min(from + MEMBERS_PER_EFFECT, members.size()))) {
                effect.add(member.member());
            }
            call.propagateElements(effect.toArray(byte[][]::new));
        }
    }

    /** Logs that a key holds exactly these members. {@code replaces} is true if the key existed before. */
    public static void stored(Call call, byte[] key, boolean replaces, List<Scored> members) {
        if (replaces) {
            call.propagate(DEL, key);
        }
        for (int from = 0; from < members.size(); from += MEMBERS_PER_EFFECT) {
            List<byte[]> effect = new ArrayList<>(List.of(ZADD, key));
            for (Scored member : members.subList(from, Math.min(from + MEMBERS_PER_EFFECT, members.size()))) {
                effect.add(Doubles.format(member.score()));
                effect.add(member.member());
            }
            call.propagateElements(effect.toArray(byte[][]::new));
        }
    }
}
