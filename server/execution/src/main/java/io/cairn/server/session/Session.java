package io.cairn.server.session;

import io.cairn.engine.keyspace.ack.Dependency;
import io.cairn.server.acl.Account;
import io.cairn.server.acl.Denial;
import io.cairn.server.acl.Rights;
import io.cairn.server.command.Call;
import io.cairn.server.command.Caller;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Fieldsets;
import io.cairn.server.command.Reply;
import io.cairn.server.command.ScanPosition;
import io.cairn.server.command.VisibleKeys;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.net.InetSocketAddress;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The state of one client: its user, its settings and its operations in progress.
 *
 * <p>A session's commands run sequentially, on its event loop or on one pool thread at a time. Other threads may read
 * the fields that CLIENT LIST shows, but do not get a consistent snapshot.
 *
 * <p><i>Confined to the thread that runs the session's commands.</i>
 */
public final class Session implements Caller {
    /** The client type, as in CLIENT LIST and CLIENT KILL TYPE. */
    public enum Kind {
        NORMAL,
        MASTER,
        REPLICA,
        PUBSUB,
        /** The source node of an atomic slot migration to this node. */
        SLOT_SOURCE
    }

    /** Whether replies are sent (CLIENT REPLY). */
    public enum Replies {
        ON,
        OFF,
        /** Skips the reply to CLIENT REPLY SKIP itself. */
        SKIP_THIS,
        /** Skips the reply to the next command. */
        SKIP_NEXT
    }

    /** The {@link #lastCommand()} of a client that has sent none, or an unknown one. */
    public static final String NO_COMMAND = "NULL";

    /** The attribute of a connection that another node of a standalone group relays. */
    public static final AttributeKey<Boolean> RELAYED = AttributeKey.valueOf(Session.class, "relayed");

    private final long id;
    private final String address;
    private final String localAddress;
    private final long createdMillis;
    private final Cursors cursors;
    private final ClientConnection wire;
    private final Transaction transaction = new Transaction();
    private final WatchedKeys watched = new WatchedKeys();
    private final Dependency dependency = new Dependency();
    private final Subscriptions subscriptions = new Subscriptions();
    private final SlotMode slots = new SlotMode();
    private final Fieldsets fieldsets = new Fieldsets();

    private volatile Kind kind = Kind.NORMAL;
    private volatile String name = "";
    private volatile String libraryName = "";
    private volatile String libraryVersion = "";
    private int textBytes; // total length of the three strings
    private volatile boolean followsRedirects;
    private volatile Account account;
    private volatile String lastCommand = NO_COMMAND;
    private volatile long lastActiveMillis;
    private volatile int db;
    private volatile int protocol = 2;
    private volatile boolean authenticated;
    private volatile boolean wasAuthenticated;
    private volatile boolean noEvict;
    private volatile boolean noTouch;
    private volatile boolean importSource;
    private volatile @Nullable Tracking tracking;
    private volatile boolean closing;
    private volatile @Nullable Thread changesUsers; // the thread running this client's command that modifies users
    private Replies replies = Replies.ON;
    private volatile @Nullable Deferral deferral;
    private int scriptProtocol;
    private @Nullable Fieldsets scriptFieldsets;
    private boolean offsetIsOld;
    private long writtenUpTo;
    private long receivedBytes;
    private long sentBytes;
    private long commands;

    /** Creates a session, which is authenticated as {@code account} if that user needs no password. */
    public Session(
            long id,
            ClientConnection wire,
            String address,
            String localAddress,
            long nowMillis,
            Account account,
            Cursors cursors) {
        this.id = id;
        this.wire = wire;
        this.address = address;
        this.localAddress = localAddress;
        this.createdMillis = nowMillis;
        this.lastActiveMillis = nowMillis;
        this.account = account;
        this.authenticated = account.isOpen();
        this.cursors = cursors;
    }

    /** Creates a session without a connection, for replayed commands that need one. */
    public static Session unconnected() {
        return commandless(0, null, "", "", 0);
    }

    /** Creates the session of this node's primary, which CLIENT LIST shows and CLIENT KILL closes. */
    public static Session ofPrimary(long id, Channel channel, String address, String localAddress, long nowMillis) {
        Session session = commandless(id, channel, address, localAddress, nowMillis);
        session.kind = Kind.MASTER;
        return session;
    }

    /** Creates the session of a request to the metrics port, which only logs in and appears in the ACL log. */
    public static Session ofHttpRequest(String address, String localAddress, long nowMillis, Account defaultUser) {
        Session session = commandless(0, null, address, localAddress, nowMillis);
        session.reset(defaultUser);
        return session;
    }

    private static Session commandless(
            long id, @Nullable Channel channel, String address, String localAddress, long nowMillis) {
        return new Session(
                id,
                new CommandlessConnection(channel),
                address,
                localAddress,
                nowMillis,
                Account.unlimited("(superuser)"),
                new Cursors(new SplittableRandom()));
    }

    /** Returns the session of a call. Calls from a command stream have none and must not get here. */
    public static Session of(Call call) {
        if (call.caller() instanceof Session session) {
            return session;
        }
        throw new IllegalStateException("connection command called without a session");
    }

    /** The client ID, which is never reused. */
    public long id() {
        return id;
    }

    /** The connection. */
    public ClientConnection wire() {
        return wire;
    }

    /** Whether the connection uses TLS. */
    public boolean isSecure() {
        return wire.channel().pipeline().get(SslHandler.class) != null;
    }

    /** Whether the client is on this machine, and has not come through a relay. */
    public boolean isLocal() {
        if (wire.channel().hasAttr(RELAYED)) {
            return false;
        }
        return !(wire.channel().remoteAddress() instanceof InetSocketAddress remote)
                || remote.getAddress().isLoopbackAddress();
    }

    /** Remote address, {@code ip:port}, or the socket's path and {@code :0}. */
    public String address() {
        return address;
    }

    /** Local address, in the same form. */
    public String localAddress() {
        return localAddress;
    }

    /** Monotonic time of the connect. */
    public long createdMillis() {
        return createdMillis;
    }

    /** Monotonic time of the last command. */
    public long lastActiveMillis() {
        return lastActiveMillis;
    }

    /** Records that the client has sent a command, whether or not it will be allowed to run. */
    public void active(long nowMillis, String commandName) {
        lastActiveMillis = nowMillis;
        lastCommand = commandName;
    }

    /** Counts bytes read from the client's socket; on its event loop. */
    public void received(long bytes) {
        receivedBytes += bytes;
    }

    /** Bytes read from the client's socket. */
    public long receivedBytes() {
        return receivedBytes;
    }

    /** Counts bytes written to the client's socket; on its event loop. */
    public void sent(long bytes) {
        sentBytes += bytes;
    }

    /** Bytes written to the client's socket. */
    public long sentBytes() {
        return sentBytes;
    }

    /** Counts a command that has run. A blocked command is counted when it is answered. */
    public void countCommand() {
        if (deferral == null) {
            commands++;
        }
    }

    /** Completed commands, including those within transactions and scripts. */
    public long commands() {
        return commands;
    }

    /** Full name of the last command. */
    public String lastCommand() {
        return lastCommand;
    }

    /** The client type. */
    public Kind kind() {
        return kind;
    }

    /** Sets {@link #kind()}. */
    public void kind(Kind next) {
        kind = next;
    }

    /** The name set by CLIENT SETNAME, or an empty string. */
    public String name() {
        return name;
    }

    /** Sets {@link #name()}. */
    public void name(String next) {
        name = next;
        countTexts();
    }

    private void countTexts() {
        textBytes = name.length() + libraryName.length() + libraryVersion.length();
    }

    /** The name of the client's library, or empty (CLIENT SETINFO). */
    public String libraryName() {
        return libraryName;
    }

    /** Sets {@link #libraryName()}. */
    public void libraryName(String next) {
        libraryName = next;
        countTexts();
    }

    /** The version of the client's library, or empty. */
    public String libraryVersion() {
        return libraryVersion;
    }

    /** Sets {@link #libraryVersion()}. */
    public void libraryVersion(String next) {
        libraryVersion = next;
        countTexts();
    }

    /** Whether a replica may redirect the client to its primary (CLIENT CAPA REDIRECT). */
    public boolean followsRedirects() {
        return followsRedirects;
    }

    /** Enables {@link #followsRedirects()}. */
    public void followRedirects() {
        followsRedirects = true;
    }

    /** The authenticated user, or the default user before authentication. */
    @Override
    public Account account() {
        return account;
    }

    /** Whether the client has authenticated or needs no authentication. */
    public boolean isAuthenticated() {
        return authenticated || account.isOpen();
    }

    /** Whether the client is authenticated, or was until a RESET. */
    public boolean hasLoggedIn() {
        return wasAuthenticated || isAuthenticated();
    }

    /** Authenticates the client as the given user. */
    public void login(Account as) {
        account = as;
        authenticated = true;
    }

    /** Returns the permission that the user lacks for a call, or null if it is allowed. */
    public @Nullable Denial denies(CommandTable.Entry entry, byte[][] args) {
        Rights limits = account.limits();
        return limits == null ? null : limits.denies(entry, args);
    }

    /** Whether the user may subscribe to the topic. */
    public boolean maySubscribe(Topic topic) {
        return maySubscribe(account, topic);
    }

    /** Whether a user may subscribe to the topic. */
    public static boolean maySubscribe(Account account, Topic topic) {
        return topic.kind() == Topic.Kind.MONITOR
                || account.maySubscribe(topic.name(), topic.kind() == Topic.Kind.PATTERN);
    }

    @Override
    public boolean readsAllKeys(String command, byte[][] args) {
        Rights limits = account.limits();
        return limits == null || limits.readsAllKeys(command, args);
    }

    @Override
    public boolean accessesPrefix(byte[][] args, byte[] prefix, boolean writes) {
        Rights limits = account.limits();
        return limits == null || limits.accessesPrefix(args, prefix, writes);
    }

    @Override
    public @Nullable VisibleKeys writableKeys(String command, byte[][] args) {
        Rights limits = account.limits();
        return limits == null ? null : limits.writableKeys(command, args);
    }

    /** The selected database. */
    public int db() {
        return db;
    }

    /** Selects a database. */
    public void db(int next) {
        db = next;
    }

    @Override
    public int protocol() {
        return scriptProtocol == 0 ? protocol : scriptProtocol;
    }

    /** The RESP version for messages, which a running script does not affect. */
    public int messageProtocol() {
        return protocol;
    }

    /** Sets the RESP version for the commands of the client's running script; 0 if no script is running. */
    public void scriptProtocol(int version) {
        scriptProtocol = version;
        if (version == 0) {
            scriptFieldsets = null;
        }
    }

    /** As in Redis, each run of a script has its own fieldsets. */
    @Override
    public Fieldsets fieldsets() {
        if (!isScript()) {
            return fieldsets;
        }
        if (scriptFieldsets == null) {
            scriptFieldsets = new Fieldsets();
        }
        return scriptFieldsets;
    }

    @Override
    public boolean isScript() {
        return scriptProtocol != 0;
    }

    /** Changes the RESP version. */
    public void protocol(int next) {
        protocol = next;
    }

    /** Whether other large clients are evicted before this one (CLIENT NO-EVICT). */
    public boolean noEvict() {
        return noEvict;
    }

    /** Sets {@link #noEvict()}. */
    public void noEvict(boolean now) {
        noEvict = now;
    }

    /** Whether its commands leave the access statistics of keys unchanged (CLIENT NO-TOUCH). */
    public boolean noTouch() {
        return noTouch;
    }

    /** Sets {@link #noTouch()}. */
    public void noTouch(boolean now) {
        noTouch = now;
    }

    /** Whether it imports another server's data, and so sees expired keys in import mode (CLIENT IMPORT-SOURCE). */
    public boolean importSource() {
        return importSource;
    }

    /** Sets {@link #importSource()}. */
    public void importSource(boolean now) {
        importSource = now;
    }

    /** The client-side caching state, or null (CLIENT TRACKING). */
    public @Nullable Tracking tracking() {
        return tracking;
    }

    /** Sets {@link #tracking()} and stops the previous tracking. */
    public void tracking(@Nullable Tracking next) {
        Tracking before = tracking;
        tracking = next;
        if (before != null) {
            before.end();
        }
    }

    /** Whether the connection closes once the pending replies are sent. */
    public boolean isClosing() {
        return closing;
    }

    /** Closes the connection after the reply to the current command. */
    public void closeAfterReply() {
        closing = true;
    }

    /** Marks the command in progress as modifying users, possibly the client's own. */
    public void changesUsers(boolean now) {
        changesUsers = now ? Thread.currentThread() : null;
    }

    /**
     * Disconnects a client whose user has lost a required permission. If the client's own command caused this, it
     * receives the reply first.
     */
    public void expel() {
        if (changesUsers == Thread.currentThread()) {
            closeAfterReply();
        } else {
            wire.kill();
        }
    }

    /** The MULTI state. */
    public Transaction transaction() {
        return transaction;
    }

    /** The watched keys. */
    public WatchedKeys watched() {
        return watched;
    }

    /** The write that replicas must confirm before the client's output is sent; other threads may use it, too. */
    public Dependency dependency() {
        return dependency;
    }

    /** The cluster routing state. */
    public SlotMode slots() {
        return slots;
    }

    /** The pub/sub subscriptions. */
    public Subscriptions subscriptions() {
        return subscriptions;
    }

    /** Whether only pub/sub commands are allowed, because RESP2 cannot distinguish messages from replies. */
    public boolean isListening() {
        return protocol == 2 && subscriptions.any();
    }

    /** Whether replies are sent. */
    public Replies replies() {
        return replies;
    }

    /** Changes whether replies are sent. */
    public void replies(Replies next) {
        replies = next;
    }

    /** Whether to send the reply to the command that just ran; advances the state of CLIENT REPLY SKIP. */
    public boolean wantsReply() {
        return switch (replies) {
            case ON -> true;
            case OFF -> false;
            case SKIP_THIS -> {
                replies = Replies.SKIP_NEXT;
                yield false;
            }
            case SKIP_NEXT -> {
                replies = Replies.ON;
                yield false;
            }
        };
    }

    /**
     * Defers the reply to the current command, which returns {@link Reply#SILENT}, until
     * {@link ClientConnection#complete}. Not allowed inside EXEC.
     */
    public void defer(Deferral promised) {
        if (transaction.isRunning()) {
            throw new IllegalStateException("a transaction cannot wait");
        }
        deferral = promised;
    }

    /** Returns whether the session waits for this deferral. */
    public boolean isDeferredBy(Deferral pending) {
        return deferral == pending;
    }

    /** Clears the deferral if it is still pending, and returns whether it was. */
    public boolean settle(Deferral answered) {
        if (deferral != answered) {
            return false;
        }
        deferral = null;
        countCommand();
        return true;
    }

    /** Cancels the pending deferral after the client has disconnected. */
    public void abandonDeferral() {
        Deferral promised = deferral;
        deferral = null;
        if (promised != null) {
            promised.abandon();
        }
    }

    /**
     * Unblocks the client if its wait can be cancelled (CLIENT UNBLOCK); may be called from any thread.
     *
     * @param withError whether to reply with an error instead of a timeout
     */
    public boolean unblock(boolean withError) {
        Deferral promised = deferral;
        return promised != null && promised.unblock(withError);
    }

    /** Cancels the wait of a client that is about to be disconnected; may be called from any thread. */
    public void cancelWait() {
        Deferral promised = deferral;
        if (promised != null) {
            promised.abandon();
        }
    }

    /** Records that the client has sent a command that may write. */
    public void wrote() {
        offsetIsOld = true;
    }

    /**
     * Returns a WAL position that covers all of the client's writes so far.
     *
     * @param end the end of the WAL, after all of the client's commands were committed
     */
    public long writtenUpTo(long end) {
        if (offsetIsOld) {
            offsetIsOld = transaction.isRunning(); // its writes are committed later
            writtenUpTo = end;
        }
        return Math.min(writtenUpTo, end); // a larger position belongs to a discarded history
    }

    /** Heap used by the client's names, fieldsets, queued commands, watched and tracked keys, subscriptions and blocking state. */
    public long heapBytes() {
        Deferral promised = deferral;
        Tracking cache = tracking;
        return textBytes
                + transaction.heapBytes()
                + (cache == null ? 0 : cache.heapBytes())
                + watched.heapBytes()
                + fieldsets.heapBytes()
                + subscriptions.heapBytes()
                + (promised == null ? 0 : promised.heapBytes());
    }

    /** Whether a deferred reply is pending. */
    public boolean isDeferred() {
        return deferral != null;
    }

    /** Whether the client is blocked by a command with a timeout. */
    public boolean isBlockedWithTimeout() {
        Deferral promised = deferral;
        return promised != null && promised.hasTimeout();
    }

    /** Whether the client is blocked or paused. */
    public boolean isBlocked() {
        return isDeferred() || wire().isPaused();
    }

    /** Resets all state except the connection and its subscriptions, and reverts to the default user (RESET). */
    public void reset(Account defaultUser) {
        transaction.close();
        watched.clear();
        fieldsets.clear();
        slots.reset();
        db = 0;
        protocol = 2;
        name("");
        noEvict = false;
        noTouch = false;
        importSource = false;
        tracking(null);
        if (replies == Replies.OFF) { // a pending SKIP still applies to the reply to RESET
            replies = Replies.ON;
        }
        wasAuthenticated |= authenticated;
        account = defaultUser;
        authenticated = defaultUser.isOpen();
    }

    @Override
    public boolean mayWait() {
        return !transaction.isRunning() && !isScript();
    }

    @Override
    public long rememberCursor(int inDb, ScanPosition position, long from) {
        return cursors.remember(inDb, position, from);
    }

    @Override
    public @Nullable ScanPosition recallCursor(int inDb, long cursor) {
        return cursors.recall(inDb, cursor);
    }
}
