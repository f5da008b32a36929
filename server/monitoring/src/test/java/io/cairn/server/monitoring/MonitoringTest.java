package io.cairn.server.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.platform.time.Clock;
import io.cairn.server.acl.Users;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.connection.AccessLog;
import io.cairn.server.config.Configuration;
import io.cairn.server.info.Info;
import io.cairn.server.info.InfoValues;
import io.cairn.server.stats.Counters;
import io.cairn.server.tls.Tls;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Tests the monitoring pages of an unhealthy server. */
class MonitoringTest {
    private static Monitoring monitoring(Supplier<InfoValues> clusterInfo) {
        Configuration configuration = new Configuration();
        Supplier<CommandTable> table = () -> new CommandTable(List.of());
        return new Monitoring(
                configuration,
                new Info(List.of()),
                clusterInfo,
                new Counters(Clock.SYSTEM),
                table,
                new Users(configuration, table),
                new AccessLog(new Counters(Clock.SYSTEM), () -> 0),
                Tls.follow(configuration));
    }

    @Test
    void slowMetricsCollectionToleratesMissedTicks() throws Exception {
        CountDownLatch answers = new CountDownLatch(1);
        Supplier<InfoValues> slow = () -> {
            try {
                answers.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            return new InfoValues();
        };
        try (Monitoring monitoring = monitoring(slow)) {
            var ready = monitoring
                    .page("/ready", new Visitor("", "127.0.0.1:1", "127.0.0.1:2"))
                    .toCompletableFuture();
            for (int minute = 0; minute < 100; minute++) {
                monitoring.eachMinute();
            }
            answers.countDown();
            assertEquals(200, ready.get(1, TimeUnit.MINUTES).status());
        }
    }
}
