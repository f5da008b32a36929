package io.cairn.server.cluster.group;

import io.cairn.server.acl.Users;
import java.util.zip.CRC32C;

/**
 * A digest of the ACL users, by which the nodes of a group notice that theirs differ. After a change it is recomputed, at most
 * once per second.
 *
 * <p><i>Confined to the bus thread.</i>
 */
final class UsersDigest {
    private static final long PERIOD_MILLIS = 1_000;

    private final Users users;
    private long digestedChanges = -1;
    private long digest;
    private long checkedMillis;

    UsersDigest(Users users) {
        this.users = users;
    }

    /** Returns the digest, which is never 0. */
    long value(long nowMillis) {
        if (digest == 0 || nowMillis - checkedMillis >= PERIOD_MILLIS) {
            checkedMillis = nowMillis;
            long changes = users.changes();
            if (changes != digestedChanges) {
                digestedChanges = changes;
                CRC32C checksum = new CRC32C();
                users.all().forEach(account -> account.addTo(checksum));
                digest = checksum.getValue() + 1;
            }
        }
        return digest;
    }
}
