package io.cairn.server.session;

import io.cairn.server.acl.Account;
import io.cairn.server.acl.Denial;
import io.cairn.server.acl.Rights;
import io.cairn.server.command.Call;
import io.cairn.server.command.Caller;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Reply;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * One client: its user, what it has selected, what it is in the middle of.
 *
 * <p>Commands of a session run one after another, on its event loop or, one at a time, on a disk thread. Other threads
 * may read what CLIENT LIST shows; such a view need not be of one moment.
 *
 * <p><i>Confined to the thread that runs the session's commands.</i>
 */
public final class Session implements Caller {
    /** What a client is to CLIENT LIST and CLIENT KILL TYPE. */
    public enum Kind {
        NORMAL,
        MASTER,
        REPLICA,
        PUBSUB,
        /** The owner of slots that come to this node in one piece. */
        SLOT_SOURCE
    }

    /** Whether replies are sent (CLIENT REPLY). */
    public enum Replies {
        ON,
        OFF,
        /** Nothing for this command, which switched to it. */
        SKIP_THIS,
        /** Nothing for the next command. */
        SKIP_NEXT
    }

    /** The {@link #lastCommand()} of a client that has sent none, or an unknown one. */
    public static final String NO_COMMAND = "NULL";

    private final long id;
    private final String address;
    private final String localAddress;
    private final long createdMillis;
    private final Cursors cursors;
    private final ClientConnection wire;
    private final Transaction transaction = new Transaction();
    private final WatchedKeys watched = new WatchedKeys();
    private final Subscriptions subscriptions = new Subscriptions();
    private final SlotMode slots = new SlotMode();

    private volatile Kind kind = Kind.NORMAL;
    private volatile String name = "";
    private volatile String libraryName = "";
    private volatile String libraryVersion = "";
    private int textBytes; // of the three
    private volatile boolean followsRedirects;
    private volatile Account account;
    private volatile String lastCommand = NO_COMMAND;
    private volatile long lastActiveMillis;
    private volatile int db;
    private volatile int protocol = 2;
    private volatile boolean authenticated;
    private volatile boolean noEvict;
    private volatile boolean noTouch;
    private volatile boolean importSource;
    private volatile @Nullable Tracking tracking;
    private volatile boolean closing;
    private volatile @Nullable Thread changesUsers; // which runs a command that does
    private Replies replies = Replies.ON;
    private volatile @Nullable Deferral deferral;
    private int scriptProtocol;
    private boolean offsetIsOld;
    private long writtenUpTo;
    private long receivedBytes;
    private long sentBytes;
    private long commands;

    /** A new client; it is {@code account} as far as that needs no password. */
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

    /** A session without a connection, for commands of files that ask for one. */
    public static Session unconnected() {
        return commandless(0, null, "", "");
    }

    /** The session of this node's primary, which CLIENT LIST shows and CLIENT KILL ends. */
    public static Session ofPrimary(long id, Channel channel, String address, String localAddress) {
        Session session = commandless(id, channel, address, localAddress);
        session.kind = Kind.MASTER;
        return session;
    }

    private static Session commandless(long id, @Nullable Channel channel, String address, String localAddress) {
        return new Session(
                id,
                new CommandlessConnection(channel),
                address,
                localAddress,
                System.currentTimeMillis(),
                Account.unlimited("(superuser)"),
                new Cursors(new SplittableRandom()));
    }

    /** The session behind a call; calls out of a stream have none and never get here. */
    public static Session of(Call call) {
        if (call.caller() instanceof Session session) {
            return session;
        }
        throw new IllegalStateException("a command of connections came without one");
    }

    /** Number of the client, never given twice. */
    public long id() {
        return id;
    }

    /** The connection. */
    public ClientConnection wire() {
        return wire;
    }

    /** Whether it has come with TLS. */
    public boolean isSecure() {
        return wire.channel().pipeline().get(SslHandler.class) != null;
    }

    /** Whether the client is on this machine. */
    public boolean isLocal() {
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

    /** Wall clock at the start. */
    public long createdMillis() {
        return createdMillis;
    }

    /** Wall clock of the last command. */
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

    /** What the client is. */
    public Kind kind() {
        return kind;
    }

    /** Changes what the client is. */
    public void kind(Kind next) {
        kind = next;
    }

    /** The client's own name for itself, or empty. */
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

    /** Whether a replica may send the client to its primary (CLIENT CAPA REDIRECT). */
    public boolean followsRedirects() {
        return followsRedirects;
    }

    /** Says that the client {@link #followsRedirects()}. */
    public void followRedirects() {
        followsRedirects = true;
    }

    /** The user it is logged in as; until then the one that clients are without a login. */
    public Account account() {
        return account;
    }

    /** Whether it may run more than the commands of a login: it has logged in, or nobody has to. */
    public boolean isAuthenticated() {
        return authenticated || account.isOpen();
    }

    /** Logs in. */
    public void login(Account as) {
        account = as;
        authenticated = true;
    }

    /** What its user lacks for a call, or null if nothing. */
    public @Nullable Denial denies(CommandTable.Entry entry, byte[][] args) {
        Rights limits = account.limits();
        return limits == null ? null : limits.denies(entry, args);
    }

    /** Whether its user may be subscribed to it. */
    public boolean mayHear(Topic topic) {
        return topic.kind() == Topic.Kind.MONITOR || account.mayHear(topic.name(), topic.kind() == Topic.Kind.PATTERN);
    }

    @Override
    public boolean readsAllKeys(String command, byte[][] args) {
        Rights limits = account.limits();
        return limits == null || limits.readsAllKeys(command, args);
    }

    /** Database selected. */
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

    /** In which RESP version messages are written, whatever a script answers in that runs for the client. */
    public int messageProtocol() {
        return protocol;
    }

    /** Says in which RESP version commands of a script answer that runs for the client; 0 when none does. */
    public void scriptProtocol(int version) {
        scriptProtocol = version;
    }

    @Override
    public boolean isScript() {
        return scriptProtocol != 0;
    }

    /** Changes the RESP version. */
    public void protocol(int next) {
        protocol = next;
    }

    /** Whether others that hold much memory are ended before it (CLIENT NO-EVICT). */
    public boolean noEvict() {
        return noEvict;
    }

    /** Sets {@link #noEvict()}. */
    public void noEvict(boolean now) {
        noEvict = now;
    }

    /** Whether its commands are no use of the keys that they look at (CLIENT NO-TOUCH). */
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

    /** What is known of the client's own cache, or null (CLIENT TRACKING). */
    public @Nullable Tracking tracking() {
        return tracking;
    }

    /** Sets {@link #tracking()}, and ends what was there. */
    public void tracking(@Nullable Tracking next) {
        Tracking before = tracking;
        tracking = next;
        if (before != null) {
            before.end();
        }
    }

    /** Whether the connection ends once what was replied is sent. */
    public boolean isClosing() {
        return closing;
    }

    /** Ends the connection behind the reply to this command. */
    public void closeAfterReply() {
        closing = true;
    }

    /** Says that the command under way changes users, perhaps its own. */
    public void changesUsers(boolean now) {
        changesUsers = now ? Thread.currentThread() : null;
    }

    /** Its user has lost what it needs: the connection ends, behind the reply if it is the client's own command that takes it away. */
    public void expel() {
        if (changesUsers == Thread.currentThread()) {
            closeAfterReply();
        } else {
            wire.kill();
        }
    }

    /** Its MULTI. */
    public Transaction transaction() {
        return transaction;
    }

    /** The keys it watches. */
    public WatchedKeys watched() {
        return watched;
    }

    /** What it has said of slots, in a cluster. */
    public SlotMode slots() {
        return slots;
    }

    /** What it is subscribed to. */
    public Subscriptions subscriptions() {
        return subscriptions;
    }

    /** Whether it may run only what has to do with subscriptions: RESP2 cannot tell messages from replies. */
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

    /** Whether the reply to the command that just ran is to be sent; moves CLIENT REPLY SKIP on. */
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
     * Makes the command under way be answered later, by {@link ClientConnection#complete}; it returns {@link Reply#SILENT}. Not
     * inside of EXEC.
     */
    public void defer(Deferral promised) {
        if (transaction.isRunning()) {
            throw new IllegalStateException("a transaction cannot wait");
        }
        deferral = promised;
    }

    /** Whether that deferral is still to be answered; if so, it no longer is. */
    public boolean settle(Deferral answered) {
        if (deferral != answered) {
            return false;
        }
        deferral = null;
        countCommand();
        return true;
    }

    /** The client is gone: nobody waits for the reply any more. */
    public void abandonDeferral() {
        Deferral promised = deferral;
        deferral = null;
        if (promised != null) {
            promised.abandon();
        }
    }

    /**
     * Ends the waiting of a deferred client, if it can be ended so (CLIENT UNBLOCK); from any thread.
     *
     * @param withError with an error, else as if its time were over
     */
    public boolean unblock(boolean withError) {
        Deferral promised = deferral;
        return promised != null && promised.unblock(withError);
    }

    /** The client is as good as gone: it waits for nothing any more; from any thread. */
    public void forsake() {
        Deferral promised = deferral;
        if (promised != null) {
            promised.abandon();
        }
    }

    /** Says that the client has sent a command that may write. */
    public void wrote() {
        offsetIsOld = true;
    }

    /**
     * Position of the log that covers what the client has written so far.
     *
     * @param end end of the log, everything that the client sent being committed
     */
    public long writtenUpTo(long end) {
        if (offsetIsOld) {
            offsetIsOld = transaction.isRunning(); // what it writes is committed later
            writtenUpTo = end;
        }
        return Math.min(writtenUpTo, end); // what is beyond the end is of a history that this node has left
    }

    /** What its names, queued commands, watched keys, subscriptions and waiting take of the heap. */
    public long heapBytes() {
        Deferral promised = deferral;
        Tracking cache = tracking;
        return textBytes
                + transaction.heapBytes()
                + (cache == null ? 0 : cache.heapBytes())
                + watched.heapBytes()
                + subscriptions.heapBytes()
                + (promised == null ? 0 : promised.heapBytes());
    }

    /** Whether a deferral is still to be answered. */
    public boolean isDeferred() {
        return deferral != null;
    }

    /** Whether the client is blocked by a command with a timeout. */
    public boolean isBlockedWithTimeout() {
        Deferral promised = deferral;
        return promised != null && promised.hasTimeout();
    }

    /** Whether the client waits for other clients, or for the end of a pause. */
    public boolean isBlocked() {
        return isDeferred() || wire().isPaused();
    }

    /** Forgets everything but the connection itself and its subscriptions (RESET); it is who new clients are. */
    public void reset(Account newcomer) {
        transaction.close();
        watched.clear();
        slots.reset();
        db = 0;
        protocol = 2;
        name("");
        noEvict = false;
        noTouch = false;
        importSource = false;
        tracking(null);
        if (replies == Replies.OFF) { // that RESET is not answered may have been asked for
            replies = Replies.ON;
        }
        account = newcomer;
        authenticated = newcomer.isOpen();
    }

    @Override
    public boolean mayWait() {
        return !transaction.isRunning() && !isScript();
    }

    @Override
    public long rememberCursor(int inDb, byte[] lastKey, long from) {
        return cursors.remember(inDb, lastKey, from);
    }

    @Override
    public byte @Nullable [] recallCursor(int inDb, long cursor) {
        return cursors.recall(inDb, cursor);
    }
}
