package io.cairn.server.command.pubsub;

import static io.cairn.server.command.Flag.FAST;
import static io.cairn.server.command.Flag.LOADING;
import static io.cairn.server.command.Flag.MAY_REPLICATE;
import static io.cairn.server.command.Flag.PUBSUB;
import static io.cairn.server.command.Flag.STALE;

import io.cairn.engine.keyspace.ack.Dependency;
import io.cairn.server.command.Call;
import io.cairn.server.command.Channels;
import io.cairn.server.command.Command;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Reply;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.pubsub.Message;
import io.cairn.server.session.Session;
import io.cairn.server.session.Topic;
import java.util.List;

/**
 * PUBLISH and SPUBLISH. A message is delivered when its batch is committed. It is also written to the WAL, so that
 * replicas deliver it to their subscribers.
 *
 * <p><i>Thread-safe.</i>
 */
public final class PublishCommands {
    private final Broker broker;

    public PublishCommands(Broker broker) {
        this.broker = broker;
    }

    /** The command definitions. */
    public List<Command> commands() {
        return List.of(
                Command.of("publish", 3, call -> publish(call, Topic.Kind.CHANNEL))
                        .flags(PUBSUB, LOADING, STALE, FAST, MAY_REPLICATE)
                        .channels(Channels.FIRST)
                        .group("pubsub")
                        .build(),
                Command.of("spublish", 3, call -> publish(call, Topic.Kind.SHARD))
                        .flags(PUBSUB, LOADING, STALE, FAST, MAY_REPLICATE)
                        .channels(Channels.FIRST)
                        .keys(KeySpec.one(1, KeySpec.Access.NOT_KEY))
                        .group("pubsub")
                        .build());
    }

    private Reply publish(Call call, Topic.Kind kind) {
        Topic to = new Topic(kind, call.arg(1));
        Dependency publisher = call.caller() instanceof Session session ? session.dependency() : null;
        call.batch().events().announce(new Message(to, call.arg(2), publisher));
        if (call.batch().mode().mayLogMessage()
                && !call.batch().hasSlots()) { // cluster nodes use the cluster bus instead
            call.changed(0);
        }
        return Reply.integer(call.caller() == null ? 0 : broker.receivers(to));
    }
}
