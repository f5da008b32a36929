package io.cairn.server.pubsub;

import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.keyspace.ack.Dependency;
import io.cairn.engine.keyspace.event.Announcement;
import io.cairn.engine.keyspace.event.Announcements;
import io.cairn.engine.keyspace.event.KeyEvent;
import io.cairn.server.acl.Account;
import io.cairn.server.command.Glob;
import io.cairn.server.command.Reply;
import io.cairn.server.config.EventClasses;
import io.cairn.server.session.PushMessage;
import io.cairn.server.session.Session;
import io.cairn.server.session.Subscriptions;
import io.cairn.server.session.Topic;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Holds all subscriptions and delivers the events of committed batches.
 *
 * <p>Messages are delivered under one lock, so all subscribers see them in the same order. They are delivered before
 * the batch releases its lock stripes, so the events of a key follow the order of its changes. A session is registered
 * here for exactly the topics in its {@link Subscriptions}.
 *
 * <p>Messages are queued for all event loops. While a queue holds more than 4,096 messages, other loops run no commands
 * that publish. A RESP3 client receives its own messages after the reply. On a replica, or while writes are rejected,
 * PUBLISH is not logged and reaches only local subscribers.
 *
 * <p>A keyspace event reaches a subscriber only if its key is readable for the user that has subscribed, and for the user as whom
 * the client is logged in.
 *
 * <p>A batch publishes its events under the commit lock. {@code BatchEvents} holds them until then, and rolls them back
 * with their command.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Broker implements Announcements {
    private static final Reply MESSAGE = Reply.bulk("message");
    private static final Reply PATTERN_MESSAGE = Reply.bulk("pmessage");
    private static final Reply SHARD_MESSAGE = Reply.bulk("smessage");
    private static final Reply LEFT_SHARD = Reply.bulk("sunsubscribe");
    private static final Pattern KEYSPACE_CHANNEL = Pattern.compile("__keyspace@[0-9]+__:");

    /** @param users the user as whom each session has subscribed; it may have logged in as another since */
    private record Audience(Topic topic, Glob pattern, Map<Session, Account> users) {
        Set<Session> sessions() {
            return users.keySet();
        }

        /** A closing session receives nothing, although its event loop removes its subscriptions only later. */
        int subscribers() {
            int count = 0;
            for (Session session : sessions()) {
                count += session.isClosing() ? 0 : 1;
            }
            return count;
        }

        boolean hasSubscribers() {
            for (Session session : sessions()) {
                if (!session.isClosing()) {
                    return true;
                }
            }
            return false;
        }
    }

    private final Object lock = new Object();
    private final Map<Topic, Audience> named = new LinkedHashMap<>();
    private final Map<Topic, Audience> patterns = new LinkedHashMap<>();
    private volatile @Nullable CommittedOffset committed;
    private volatile int topics; // of all kinds
    private volatile Consumer<Boolean> monitored = on -> {};
    private volatile EventClasses events = EventClasses.NONE;

    /** Creates a broker without subscriptions. */
    public Broker() {}

    // ---- subscribers

    /**
     * Subscribes a session, which receives everything published after this returns. Returns false if it was already
     * subscribed.
     */
    public boolean subscribe(Session session, Topic topic) {
        if (!session.subscriptions().add(topic)) {
            return false;
        }
        synchronized (lock) {
            audiences(topic.kind())
                    .computeIfAbsent(topic, t -> new Audience(t, new Glob(t.name()), new LinkedHashMap<>()))
                    .users()
                    .put(session, session.account());
            counted();
        }
        classify(session);
        if (!session.maySubscribe(topic)) { // the user's permissions have changed since admission
            session.wire().kill();
        }
        return true;
    }

    /** Sets the listener that is notified whether any client monitors {@linkplain Topic#COMMANDS commands}. */
    public void monitored(Consumer<Boolean> listener) {
        monitored = listener;
    }

    private void counted() {
        topics = named.size() + patterns.size();
        monitored.accept(named.containsKey(Topic.COMMANDS));
    }

    /** Removes a subscription; returns false if there was none. */
    public boolean unsubscribe(Session session, Topic topic) {
        if (!session.subscriptions().remove(topic)) {
            return false;
        }
        synchronized (lock) {
            Map<Topic, Audience> audiences = audiences(topic.kind());
            Audience audience = audiences.get(topic);
            if (audience != null
                    && audience.sessions().remove(session)
                    && audience.sessions().isEmpty()) {
                audiences.remove(topic);
            }
            counted();
        }
        classify(session);
        return true;
    }

    /** Removes the subscriptions to shard channels that this node no longer serves, and notifies their subscribers. */
    public void leaveShards(Predicate<byte[]> isServed) {
        if (topics == 0) {
            return;
        }
        for (byte[] name : names(Topic.Kind.SHARD)) {
            if (!isServed.test(name)) {
                leave(new Topic(Topic.Kind.SHARD, name));
            }
        }
    }

    private void leave(Topic channel) {
        List<Session> subscribed;
        synchronized (lock) {
            Audience audience = named.get(channel);
            subscribed = audience == null ? List.of() : List.copyOf(audience.sessions());
        }
        for (Session session : subscribed) {
            session.wire().between(() -> {
                if (unsubscribe(session, channel)) {
                    int left = session.subscriptions().count(Topic.Kind.SHARD);
                    session.wire()
                            .push(new Reply.Push(List.of(LEFT_SHARD, Reply.bulk(channel.name()), Reply.integer(left))));
                }
            });
        }
    }

    /** Removes all subscriptions of a session. */
    public void forget(Session session) {
        if (!session.subscriptions().isEmpty()) {
            for (Topic.Kind kind : Topic.Kind.values()) {
                session.subscriptions().all(kind).forEach(topic -> unsubscribe(session, topic));
            }
        }
    }

    /** Disconnects the clients that have subscribed as the user, or are logged in as it, to a topic that matches. */
    public void endWhere(Account user, Predicate<Topic> ends) {
        synchronized (lock) {
            for (Map<Topic, Audience> audiences : List.of(named, patterns)) {
                for (Audience audience : audiences.values()) {
                    audience.users().forEach((session, subscriber) -> {
                        if ((subscriber == user || session.account() == user) && ends.test(audience.topic())) {
                            session.expel();
                        }
                    });
                }
            }
        }
    }

    private static void classify(Session session) {
        boolean any = session.subscriptions().any();
        if (any && session.kind() == Session.Kind.NORMAL) {
            session.kind(Session.Kind.PUBSUB);
        } else if (!any && session.kind() == Session.Kind.PUBSUB) {
            session.kind(Session.Kind.NORMAL);
        }
    }

    private Map<Topic, Audience> audiences(Topic.Kind kind) {
        return kind == Topic.Kind.PATTERN ? patterns : named;
    }

    // ---- introspection

    /** Names of the topics of a kind that have subscribers. */
    public List<byte[]> names(Topic.Kind kind) {
        synchronized (lock) {
            List<byte[]> names = new ArrayList<>();
            for (Audience audience : audiences(kind).values()) {
                if (audience.topic().kind() == kind && audience.hasSubscribers()) {
                    names.add(audience.topic().name());
                }
            }
            return names;
        }
    }

    /** Number of topics of a kind that have subscribers. */
    public int count(Topic.Kind kind) {
        return kind == Topic.Kind.PATTERN && topics == 0 ? 0 : names(kind).size();
    }

    /** Number of sessions that are subscribed to the topic itself. */
    public int subscribers(Topic topic) {
        synchronized (lock) {
            Audience audience = audiences(topic.kind()).get(topic);
            return audience == null ? 0 : audience.subscribers();
        }
    }

    /** Number of deliveries of a message to the channel, including pattern subscriptions. */
    public int receivers(Topic channel) {
        if (topics == 0) {
            return 0;
        }
        synchronized (lock) {
            int count = subscribers(channel);
            if (channel.kind() == Topic.Kind.CHANNEL) {
                for (Audience audience : patterns.values()) {
                    count += audience.pattern().matches(channel.name()) ? audience.subscribers() : 0;
                }
            }
            return count;
        }
    }

    // ---- delivery

    /** Makes keyspace events and messages wait for the unconfirmed writes that they may reveal. */
    public void follow(CommittedOffset offset) {
        committed = offset;
    }

    /** Sets which keyspace events are published. */
    public void events(EventClasses next) {
        events = next;
    }

    @Override
    public void announce(List<Announcement> all, long offset) {
        if (topics == 0) {
            return;
        }
        synchronized (lock) {
            for (int i = 0; i < all.size(); i++) {
                Announcement next = all.get(i);
                if (next instanceof Message message) {
                    deliver(message.to(), message.text(), null, offset, ticketOf(message));
                } else if (next instanceof KeyEvent event) {
                    deliver(event, offset);
                } else if (next instanceof MonitorLine line) {
                    Audience monitors = named.get(Topic.COMMANDS);
                    if (monitors != null) {
                        send(monitors, Reply.simple(line.text()), null, offset, 0);
                    }
                }
            }
        }
    }

    private long ticketOf(Message message) {
        Dependency publisher = message.publisher();
        CommittedOffset known = committed;
        return publisher == null || known == null ? 0 : publisher.unconfirmed(known);
    }

    private void deliver(KeyEvent event, long offset) {
        CommittedOffset known = committed;
        long ticket = known == null ? 0 : known.latest();
        EventClasses wanted = events;
        byte[] name = event.name().getBytes(StandardCharsets.US_ASCII);
        if (wanted.byKey()) {
            deliver(channel("__keyspace@", event.db(), event.key()), name, event.key(), offset, ticket);
        }
        if (wanted.byEvent()) {
            deliver(channel("__keyevent@", event.db(), name), event.key(), event.key(), offset, ticket);
        }
    }

    /** Returns the key that a channel of keyspace events is named after, or null for any other channel. */
    public static byte @Nullable [] keyOf(byte[] channel) {
        Matcher start = KEYSPACE_CHANNEL.matcher(new String(channel, StandardCharsets.ISO_8859_1));
        return start.lookingAt() ? Arrays.copyOfRange(channel, start.end(), channel.length) : null;
    }

    private static Topic channel(String prefix, int db, byte[] rest) {
        ByteArrayOutputStream name = new ByteArrayOutputStream();
        name.writeBytes((prefix + db + "__:").getBytes(StandardCharsets.US_ASCII));
        name.writeBytes(rest);
        return new Topic(Topic.Kind.CHANNEL, name.toByteArray());
    }

    /** {@code key} is the key of a keyspace event. */
    private void deliver(Topic channel, byte[] text, byte @Nullable [] key, long offset, long ticket) {
        Audience audience = named.get(channel);
        if (audience != null) {
            Reply kind = channel.kind() == Topic.Kind.SHARD ? SHARD_MESSAGE : MESSAGE;
            send(
                    audience,
                    new Reply.Push(List.of(kind, Reply.bulk(channel.name()), Reply.bulk(text))),
                    key,
                    offset,
                    ticket);
        }
        if (channel.kind() != Topic.Kind.CHANNEL) {
            return;
        }
        for (Audience each : patterns.values()) {
            if (each.pattern().matches(channel.name())) {
                Reply pattern = Reply.bulk(each.topic().name());
                send(
                        each,
                        new Reply.Push(List.of(PATTERN_MESSAGE, pattern, Reply.bulk(channel.name()), Reply.bulk(text))),
                        key,
                        offset,
                        ticket);
            }
        }
    }

    private static void send(Audience audience, Reply text, byte @Nullable [] key, long offset, long ticket) {
        PushMessage pushMessage =
                new PushMessage(audience.topic(), text, audience.sessions().size());
        for (Map.Entry<Session, Account> each : audience.users().entrySet()) {
            Session session = each.getKey();
            if (key == null
                    || (each.getValue().readsKey(key) && session.account().readsKey(key))) {
                session.wire().deliver(pushMessage, offset, ticket);
            }
        }
    }
}
