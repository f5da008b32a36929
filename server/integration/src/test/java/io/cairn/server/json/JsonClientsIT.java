package io.cairn.server.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.Gson;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.RunningServer;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.json.JsonPath;
import io.lettuce.core.json.JsonType;
import io.lettuce.core.json.arguments.JsonRangeArgs;
import io.lettuce.core.json.arguments.JsonSetArgs;
import io.lettuce.core.protocol.ProtocolVersion;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.redisson.Redisson;
import org.redisson.api.RJsonBucket;
import org.redisson.api.RedissonClient;
import org.redisson.client.protocol.Decoder;
import org.redisson.client.protocol.Encoder;
import org.redisson.codec.JsonCodec;
import org.redisson.config.Config;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisProtocol;
import redis.clients.jedis.json.JsonSetParams;
import redis.clients.jedis.json.Path2;

/** The JSON APIs of Jedis, Lettuce and Redisson. */
class JsonClientsIT {
    private static final String DOCUMENT = "{\"n\":1,\"b\":true,\"s\":\"ab\",\"a\":[1,2],\"o\":{\"x\":1}}";

    private static RunningServer server;

    @BeforeAll
    static void start() throws IOException {
        server = RunningServer.inMemory();
    }

    @AfterAll
    static void stop() throws IOException {
        server.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"RESP2", "RESP3"})
    void jedis(RedisProtocol protocol) {
        try (RedisClient jedis = RedisClient.builder()
                .hostAndPort("127.0.0.1", server.port())
                .clientConfig(DefaultJedisClientConfig.builder()
                        .protocol(protocol)
                        .timeoutMillis(Await.PATIENCE_MILLIS)
                        .build())
                .build()) {
            Path2 array = Path2.of("a");
            assertEquals("OK", jedis.jsonSet("j", DOCUMENT));
            assertEquals(
                    null,
                    jedis.jsonSet("j", array, 1, JsonSetParams.jsonSetParams().nx()));
            assertEquals("OK", jedis.jsonMerge("j", Path2.of("o"), "{\"y\":2}"));
            assertEquals(List.of(List.of("x", "y")), jedis.jsonObjKeys("j", Path2.of("o")));
            assertEquals(List.of(5L), jedis.jsonObjLen("j", Path2.ROOT_PATH));
            assertEquals(List.of(false), jedis.jsonToggle("j", Path2.of("b")));
            assertEquals(List.of(List.class), jedis.jsonType("j", array));
            assertEquals(List.of(3L), jedis.jsonStrAppend("j", Path2.of("s"), "c"));
            assertEquals(List.of(3L), jedis.jsonStrLen("j", Path2.of("s")));
            assertEquals("[2.5]", jedis.jsonNumIncrBy("j", Path2.of("n"), 1.5).toString());
            assertEquals(List.of(3L), jedis.jsonArrAppendWithEscape("j", array, "z"));
            assertEquals(List.of(4L), jedis.jsonArrInsert("j", array, 0, 0));
            assertEquals(List.of(2L), jedis.jsonArrIndex("j", array, 2));
            assertEquals(List.of("z"), jedis.jsonArrPop("j", array));
            assertEquals(List.of(2L), jedis.jsonArrTrim("j", array, 1, 2));
            assertEquals(List.of(2L), jedis.jsonArrLen("j", array));
            assertEquals("[[1,2]]", jedis.jsonGet("j", array).toString());
            assertEquals("[[[1,2]], null]", jedis.jsonMGet(array, "j", "none").toString());
            assertEquals(List.of(5L), jedis.jsonDebugMemory("j", array));
            assertEquals(1, jedis.jsonClear("j"));
            assertEquals(Map.of(), jedis.jsonGet("j"));
            assertEquals(1, jedis.jsonDel("j"));
        }
    }

    /** The methods that take and return text need no JSON library. */
    @ParameterizedTest
    @EnumSource(ProtocolVersion.class)
    void lettuce(ProtocolVersion protocol) {
        RedisURI uri = RedisURI.builder()
                .withHost("127.0.0.1")
                .withPort(server.port())
                .withTimeout(Duration.ofMillis(Await.PATIENCE_MILLIS))
                .build();
        try (io.lettuce.core.RedisClient client = io.lettuce.core.RedisClient.create(uri)) {
            client.setOptions(ClientOptions.builder().protocolVersion(protocol).build());
            RedisCommands<String, String> redis = client.connect().sync();
            JsonPath array = JsonPath.of("$.a");
            assertEquals("OK", redis.jsonSet("l", JsonPath.ROOT_PATH, DOCUMENT, JsonSetArgs.Builder.nx()));
            assertEquals("OK", redis.jsonMerge("l", JsonPath.of("$.o"), "{\"y\":2}"));
            assertEquals(List.of("x", "y"), redis.jsonObjkeys("l", JsonPath.of("$.o")));
            assertEquals(List.of(5L), redis.jsonObjlen("l"));
            assertEquals(List.of(0L), redis.jsonToggle("l", JsonPath.of("$.b")));
            assertEquals(List.of(JsonType.ARRAY), redis.jsonType("l", array));
            assertEquals(List.of(3L), redis.jsonStrappend("l", JsonPath.of("$.s"), "\"c\""));
            assertEquals(List.of(3L), redis.jsonStrlen("l", JsonPath.of("$.s")));
            assertEquals(
                    3, redis.jsonNumincrby("l", JsonPath.of(".n"), 2).get(0).intValue());
            assertEquals(List.of(3L), redis.jsonArrappend("l", array, "3"));
            assertEquals(List.of(4L), redis.jsonArrinsert("l", array, 0, "0"));
            assertEquals(List.of(2L), redis.jsonArrindex("l", array, "2"));
            assertEquals(List.of("3"), redis.jsonArrpopRaw("l", array));
            assertEquals(
                    List.of(2L),
                    redis.jsonArrtrim("l", array, JsonRangeArgs.Builder.start(1).stop(2)));
            assertEquals(List.of(2L), redis.jsonArrlen("l", array));
            assertEquals(List.of("[[1,2]]"), redis.jsonGetRaw("l", array));
            assertEquals(List.of("[[1,2]]"), redis.jsonMGetRaw(array, "l"));
            assertEquals(1, redis.jsonClear("l", array));
            assertEquals(1, redis.jsonDel("l"));
        }
    }

    /** Redisson sends legacy paths, and calls some commands from Lua. */
    @Test
    void redisson() {
        Config config = new Config();
        config.useSingleServer()
                .setAddress("redis://127.0.0.1:" + server.port())
                .setTimeout(Await.PATIENCE_MILLIS)
                .setConnectTimeout(Await.PATIENCE_MILLIS)
                .setConnectionMinimumIdleSize(1);
        RedissonClient redisson = Redisson.create(config);
        try {
            JsonCodec codec = new GsonCodec();
            RJsonBucket<Object> bucket = redisson.getJsonBucket("r", codec);
            assertTrue(bucket.setIfAbsent(Map.of("a", List.of("x"), "s", "ab", "b", true, "n", 1)));
            assertTrue(bucket.compareAndSet("s", "ab", "cd"));
            assertFalse(bucket.compareAndSet("s", "ab", "ef"));
            assertEquals("cd", bucket.getAndSet(codec, "s", "gh"));
            assertEquals(3, bucket.stringAppend("s", "i"));
            assertEquals(List.of(3L), bucket.stringSizeMulti("$.s"));
            assertEquals(3, bucket.arrayAppend("a", "y", "z"));
            assertEquals(4, bucket.arrayInsert("a", 0, "w"));
            assertEquals(2, bucket.arrayIndex("a", "y"));
            assertEquals("z", bucket.arrayPollLast(codec, "a"));
            assertEquals(2, bucket.arrayTrim("a", 1, 2));
            assertEquals(3, bucket.incrementAndGet("n", 2));
            assertEquals(List.of(false), bucket.toggleMulti("$.b"));
            assertEquals(org.redisson.api.JsonType.ARRAY, bucket.getType("a"));
            bucket.merge("$", Map.of("m", "new"));
            assertEquals(5, bucket.countKeys());
            assertEquals(1, bucket.delete("n"));
            assertEquals(Map.of("a", List.of("x", "y"), "s", "ghi", "b", false, "m", "new"), bucket.get());

        } finally {
            redisson.shutdown();
        }
    }

    /** Redisson's own codecs need Jackson's data binding. */
    private static final class GsonCodec implements JsonCodec {
        private final Gson gson = new Gson();

        @Override
        public Encoder getEncoder() {
            return value -> Unpooled.copiedBuffer(gson.toJson(value), StandardCharsets.UTF_8);
        }

        @Override
        public Decoder<Object> getDecoder() {
            return (bytes, state) -> gson.fromJson(bytes.toString(StandardCharsets.UTF_8), Object.class);
        }
    }
}
