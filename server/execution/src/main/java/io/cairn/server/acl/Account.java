package io.cairn.server.acl;

import org.jspecify.annotations.Nullable;

/**
 * A user that clients hold as long as they are logged in as it: what changes its rights counts for their next command.
 *
 * <p>Where it may do everything, as {@code default} does as long as nobody changes that, a command pays for one look at a field.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Account {
    private final String name;
    private volatile @Nullable User user; // null: as unlimited() says
    private volatile @Nullable Rights limits; // null: there are none

    private Account(String name) {
        this.name = name;
    }

    Account(String name, User user) {
        this(name);
        become(user);
    }

    /** One that may do everything, without a password. */
    public static Account unlimited(String name) {
        return new Account(name);
    }

    /** Its name. */
    public String name() {
        return name;
    }

    /** What may be refused, or null if that is nothing. */
    public @Nullable Rights limits() {
        return limits;
    }

    /** Whether a client is this user without having logged in. */
    public boolean isOpen() {
        User now = user;
        return now == null || now.isOn() && now.isOpen();
    }

    /** Whether it may be subscribed to a channel, or to a pattern of channels. */
    public boolean mayHear(byte[] channel, boolean isPattern) {
        User now = user;
        return limits == null || now == null || now.mayHear(channel, isPattern);
    }

    /** What it is now; null if rules have never made anything of it. */
    public @Nullable User user() {
        return user;
    }

    void become(User next) {
        user = next;
        limits = next.isEverything() ? null : next;
    }
}
