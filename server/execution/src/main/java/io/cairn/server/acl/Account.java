package io.cairn.server.acl;

import io.cairn.server.command.Caller;
import io.cairn.server.command.VisibleKeys;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.Checksum;
import org.jspecify.annotations.Nullable;

/**
 * The mutable reference to a user that authenticated clients hold. A change of permissions applies to their next
 * command.
 *
 * <p>For an unrestricted user, such as the unmodified {@code default}, the check costs one field read per command.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Account implements Caller.Principal {
    private final String name;
    private volatile @Nullable User user; // null for an account from unlimited()
    private volatile byte[] line; // the members of a group digest all lines after each change
    private volatile @Nullable Rights limits; // null if unrestricted
    private volatile @Nullable Suspension suspension;

    private Account(String name) {
        this.name = name;
        line = format("null");
    }

    Account(String name, User user) {
        this(name);
        become(user);
    }

    /** Creates an unrestricted account without a password. */
    public static Account unlimited(String name) {
        return new Account(name);
    }

    /** The user name. */
    public String name() {
        return name;
    }

    /** The permissions to check, or null if the user is unrestricted. */
    public @Nullable Rights limits() {
        return limits;
    }

    /** Whether a client can act as this user without authenticating. */
    public boolean isOpen() {
        User now = user;
        return now == null || (now.isOn() && now.isOpen() && suspension == null);
    }

    /** Whether the user may log in by a means other than a password. */
    public boolean isEnabled() {
        User now = user;
        Suspension left = suspension;
        return now != null && now.isOn() && (left == null || left.isEnabled());
    }

    /** Whether this node refuses some of the logins that the definition allows. */
    public boolean isSuspended() {
        return suspension != null;
    }

    /** Limits the logins on this node. Null ends that. */
    public void suspend(@Nullable Suspension next) {
        suspension = next;
    }

    /** Whether a password authenticates the user. */
    boolean takes(byte[] password) {
        User now = user;
        Suspension left = suspension;
        return now != null
                && now.takes(password)
                && (left == null || (left.isEnabled() && PasswordHash.isAmong(password, left.hashes())));
    }

    /** Whether the user may subscribe to a channel or a channel pattern. */
    public boolean maySubscribe(byte[] channel, boolean isPattern) {
        User now = user;
        return limits == null || now == null || now.maySubscribe(channel, isPattern);
    }

    @Override
    public @Nullable VisibleKeys readableKeys(String command, byte[][] args) {
        Rights now = limits;
        return now == null ? null : now.readableKeys(command, args);
    }

    /** Whether the user has the permission to read a key, whatever commands it may run. */
    public boolean readsKey(byte[] key) {
        Rights now = limits;
        return now == null || now.readsKey(key);
    }

    /** The current definition, or null if no rules have ever been applied. */
    public @Nullable User user() {
        return user;
    }

    /** Formats the user for ACL LIST. */
    public byte[] line() {
        return line.clone();
    }

    /** Adds the {@link #line} to a checksum. */
    public void addTo(Checksum checksum) {
        checksum.update(line);
    }

    private byte[] format(String definition) {
        byte[] start = ("user " + name + " ").getBytes(StandardCharsets.UTF_8);
        byte[] rules = definition.getBytes(StandardCharsets.ISO_8859_1);
        byte[] both = Arrays.copyOf(start, start.length + rules.length);
        System.arraycopy(rules, 0, both, start.length, rules.length);
        return both;
    }

    void become(User next) {
        user = next;
        line = format(next.toString());
        limits = next.isEverything() ? null : next;
    }
}
