package io.cairn.server.session;

import io.cairn.server.acl.Account;
import io.cairn.server.acl.Rights;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/**
 * The permissions with which a user has turned tracking on, and which that user must keep.
 *
 * <p><i>Immutable.</i>
 *
 * @param readable the broadcast prefixes whose keys the user could read; of the others it learns only the keys that it may read
 */
record TrackingGrant(Account user, List<byte[]> readable) {
    private static final byte[][] CALL = Stream.of("client", "tracking", "on")
            .map(word -> word.getBytes(StandardCharsets.US_ASCII))
            .toArray(byte[][]::new);

    static TrackingGrant of(Account user, List<byte[]> prefixes) {
        Rights limits = user.limits();
        return new TrackingGrant(
                user,
                limits == null
                        ? prefixes
                        : prefixes.stream().filter(limits::readsPrefix).toList());
    }

    boolean isRevoked() {
        Rights limits = user.limits();
        return limits != null
                && !(limits.runs("client|tracking", CALL) && readable.stream().allMatch(limits::readsPrefix));
    }
}
