package io.cairn.server.command.pubsub;

import static io.cairn.server.command.Flag.ADMIN;
import static io.cairn.server.command.Flag.DENYOOM;
import static io.cairn.server.command.Flag.LOADING;
import static io.cairn.server.command.Flag.NOSCRIPT;
import static io.cairn.server.command.Flag.PUBSUB;
import static io.cairn.server.command.Flag.STALE;
import static io.cairn.server.command.Flag.WHOLE_KEYSPACE;

import io.cairn.server.acl.Account;
import io.cairn.server.acl.Rights;
import io.cairn.server.command.Call;
import io.cairn.server.command.Channels;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Glob;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Reply;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.session.Session;
import io.cairn.server.session.Topic;
import java.util.ArrayList;
import java.util.List;

/**
 * SUBSCRIBE, UNSUBSCRIBE, their pattern and shard variants, PUBSUB, and MONITOR.
 *
 * <p>The batch is committed before a subscription starts or ends, so that the change does not affect messages published
 * earlier.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SubscriptionCommands {
    private static final String[] HELP = {
        "CHANNELS [<pattern>]",
        "    Return the channels that have subscribers and match <pattern> (default: '*').",
        "NUMPAT",
        "    Return the number of patterns that have subscribers.",
        "NUMSUB [<channel> ...]",
        "    Return the number of subscribers of each channel, excluding pattern subscribers.",
        "SHARDCHANNELS [<pattern>]",
        "    Return the shard channels that have subscribers and match <pattern> (default: '*').",
        "SHARDNUMSUB [<shardchannel> ...]",
        "    Count the subscribers of each given shard channel.",
    };

    private final Broker broker;

    public SubscriptionCommands(Broker broker) {
        this.broker = broker;
    }

    /** The command definitions. */
    public List<Command> commands() {
        return List.of(
                on("subscribe", -2, Topic.Kind.CHANNEL).build(),
                off("unsubscribe", Topic.Kind.CHANNEL).build(),
                on("psubscribe", -2, Topic.Kind.PATTERN).build(),
                off("punsubscribe", Topic.Kind.PATTERN).build(),
                on("ssubscribe", -2, Topic.Kind.SHARD)
                        .keys(KeySpec.range(1, -1, 1, KeySpec.Access.NOT_KEY))
                        .build(),
                off("sunsubscribe", Topic.Kind.SHARD)
                        .keys(KeySpec.range(1, -1, 1, KeySpec.Access.NOT_KEY))
                        .build(),
                pubsub(),
                Command.of("monitor", 1, this::monitor)
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE, WHOLE_KEYSPACE)
                        .group("server")
                        .build());
    }

    private Command pubsub() {
        return Command.container("pubsub")
                .group("pubsub")
                .sub(ask("channels", -2, call -> names(call, Topic.Kind.CHANNEL)))
                .sub(ask("numsub", -2, call -> counts(call, Topic.Kind.CHANNEL)))
                .sub(ask("numpat", 2, call -> Reply.integer(broker.count(Topic.Kind.PATTERN))))
                .sub(ask("shardchannels", -2, call -> names(call, Topic.Kind.SHARD)))
                .sub(ask("shardnumsub", -2, call -> counts(call, Topic.Kind.SHARD)))
                .sub(Help.of("pubsub", "pubsub", HELP))
                .build();
    }

    private Command.Builder on(String name, int arity, Topic.Kind kind) {
        return Command.of(name, arity, call -> subscribe(call, kind, name))
                .channels(kind == Topic.Kind.PATTERN ? Channels.PATTERNS : Channels.ALL)
                .flags(DENYOOM, PUBSUB, NOSCRIPT, LOADING, STALE, WHOLE_KEYSPACE)
                .group("pubsub");
    }

    private Command.Builder off(String name, Topic.Kind kind) {
        return Command.of(name, -1, call -> unsubscribe(call, kind, name))
                .flags(PUBSUB, NOSCRIPT, LOADING, STALE, WHOLE_KEYSPACE)
                .group("pubsub");
    }

    private static Command.Builder ask(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler).flags(PUBSUB, LOADING, STALE).group("pubsub");
    }

    private Reply monitor(Call call) {
        Session session = Session.of(call);
        if (!session.mayWait()) {
            throw new CommandException("ERR MONITOR isn't allowed for DENY BLOCKING client");
        }
        broker.subscribe(session, Topic.COMMANDS);
        return Reply.OK;
    }

    private Reply subscribe(Call call, Topic.Kind kind, String name) {
        Session session = Session.of(call);
        List<Reply> replies = new ArrayList<>(call.count() - 1);
        for (int i = 1; i < call.count(); i++) {
            broker.subscribe(session, new Topic(kind, call.arg(i)));
            replies.add(answer(session, name, kind, Reply.bulk(call.arg(i))));
        }
        return new Reply.Several(replies);
    }

    private Reply unsubscribe(Call call, Topic.Kind kind, String name) {
        Session session = Session.of(call);
        List<Topic> topics = new ArrayList<>();
        if (call.count() == 1) {
            topics.addAll(session.subscriptions().all(kind));
        }
        for (int i = 1; i < call.count(); i++) {
            topics.add(new Topic(kind, call.arg(i)));
        }
        if (topics.isEmpty()) {
            return answer(session, name, kind, Reply.NULL);
        }
        List<Reply> replies = new ArrayList<>(topics.size());
        for (Topic topic : topics) {
            broker.unsubscribe(session, topic);
            replies.add(answer(session, name, kind, Reply.bulk(topic.name())));
        }
        return new Reply.Several(replies);
    }

    private static Reply answer(Session session, String name, Topic.Kind kind, Reply topic) {
        int count = kind == Topic.Kind.SHARD
                ? session.subscriptions().count(Topic.Kind.SHARD)
                : session.subscriptions().count(Topic.Kind.CHANNEL)
                        + session.subscriptions().count(Topic.Kind.PATTERN);
        return new Reply.Push(List.of(Reply.bulk(name), topic, Reply.integer(count)));
    }

    private Reply names(Call call, Topic.Kind kind) {
        if (call.count() > 3) {
            throw new CommandException(
                    "ERR unknown subcommand or wrong number of arguments for '" + call.text(1) + "'. Try PUBSUB HELP.");
        }
        Glob wanted = call.count() == 3 ? new Glob(call.arg(2)) : null;
        List<Reply> names = new ArrayList<>();
        for (byte[] name : broker.names(kind)) {
            if ((wanted == null || wanted.matches(name))
                    && isShown(Session.of(call).account(), name)) {
                names.add(Reply.bulk(name));
            }
        }
        return Reply.array(names);
    }

    /** A user that is confined to some keys sees only its own channels, and no name of another key in them. */
    private static boolean isShown(Account user, byte[] channel) {
        Rights limits = user.limits();
        if (limits == null || limits.readsPrefix(new byte[0])) {
            return true;
        }
        byte[] key = Broker.keyOf(channel);
        return user.maySubscribe(channel, false) && (key == null || limits.readsKey(key));
    }

    private Reply counts(Call call, Topic.Kind kind) {
        List<Reply> counts = new ArrayList<>();
        for (int i = 2; i < call.count(); i++) {
            counts.add(Reply.bulk(call.arg(i)));
            counts.add(Reply.integer(broker.subscribers(new Topic(kind, call.arg(i)))));
        }
        return Reply.array(counts);
    }
}
