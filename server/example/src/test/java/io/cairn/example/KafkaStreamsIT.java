package io.cairn.example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.embedded.EmbeddedCairn;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.TestInputTopic;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;
import redis.clients.jedis.Jedis;

/** Kafka Streams and Cairn each use their own version of RocksDB, in one JVM. */
class KafkaStreamsIT {
    @Test
    void bothKeepTheirOwnRocksDb(@TempDir Path state) throws IOException {
        StreamsBuilder topology = new StreamsBuilder();
        topology.stream("visits", Consumed.with(Serdes.String(), Serdes.String()))
                .groupByKey()
                .count(Materialized.as("counts"));
        Properties settings = new Properties();
        settings.put(StreamsConfig.STATE_DIR_CONFIG, state.toString());
        settings.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, "127.0.0.1:1"); // The test driver does not connect.
        try (TopologyTestDriver driver = new TopologyTestDriver(topology.build(), settings);
                EmbeddedCairn cairn = EmbeddedCairn.builder().start();
                Jedis jedis = new Jedis(cairn.host(), cairn.port(), 60_000)) {
            TestInputTopic<String, String> visits =
                    driver.createInputTopic("visits", new StringSerializer(), new StringSerializer());
            for (long visit = 1; visit <= 3; visit++) {
                visits.pipeInput("ann", "home");
                assertEquals(visit, jedis.incr("ann"));
                assertEquals("OK", jedis.save());
                assertEquals(
                        visit, driver.<String, Long>getKeyValueStore("counts").get("ann"));
            }
        }
        assertEquals("10.1.3", RocksDB.rocksdbVersion().toString());
    }
}
