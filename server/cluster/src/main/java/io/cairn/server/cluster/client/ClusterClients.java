package io.cairn.server.cluster.client;

import io.cairn.engine.keyspace.event.Announcement;
import io.cairn.engine.keyspace.event.Announcements;
import io.cairn.server.blocking.Waiters;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.pubsub.Message;
import io.cairn.server.session.Topic;
import java.util.List;

/**
 * Notifies clients of slot ownership changes, and forwards their pub/sub messages to other nodes.
 *
 * <p>When a slot moves away, clients blocked on its keys are redirected, and subscribers of its shard channels are
 * unsubscribed.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ClusterClients implements Announcements {
    private final ClusterControl control;
    private final Broker broker;

    private ClusterClients(ClusterControl control, Broker broker) {
        this.control = control;
        this.broker = broker;
    }

    /** Creates an instance and subscribes it to topology changes. */
    public static ClusterClients follow(ClusterControl control, SlotRouter router, Waiters waiters, Broker broker) {
        waiters.refusal(router::refusesToWait);
        control.follow(topology -> {
            waiters.recheck();
            broker.leaveShards(router::hasChannel);
        });
        return new ClusterClients(control, broker);
    }

    @Override
    public void announce(List<Announcement> all, long offset) {
        broker.announce(all, offset);
        for (Announcement each : all) {
            if (each instanceof Message message) {
                control.publish(
                        message.to().kind() == Topic.Kind.SHARD, message.to().name(), message.text());
            }
        }
    }
}
