package io.cairn.server.cluster.group;

import io.cairn.server.acl.Account;
import io.cairn.server.acl.Users;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;

/**
 * A digest of the ACL users, by which the nodes of a group notice that theirs differ. It is recomputed once per second,
 * because users are created without a notification.
 *
 * <p><i>Confined to the bus thread.</i>
 */
final class UsersDigest {
    private static final long PERIOD_MILLIS = 1_000;

    private final Users users;
    private List<Object> digested = List.of();
    private long digest;
    private long checkedMillis;

    UsersDigest(Users users) {
        this.users = users;
    }

    /** Returns the digest, which is never 0. */
    long value(long nowMillis) {
        if (digest == 0 || nowMillis - checkedMillis >= PERIOD_MILLIS) {
            checkedMillis = nowMillis;
            List<Object> now = new ArrayList<>();
            for (Account account : users.all()) {
                now.add(account.name());
                now.add(Objects.requireNonNullElse(account.user(), ""));
            }
            if (!now.equals(digested)) {
                digested = now;
                CRC32C checksum = new CRC32C();
                users.all().forEach(account -> checksum.update(account.line()));
                digest = checksum.getValue() + 1;
            }
        }
        return digest;
    }
}
