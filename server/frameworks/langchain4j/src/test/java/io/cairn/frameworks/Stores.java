package io.cairn.frameworks;

import static dev.langchain4j.store.embedding.filter.MetadataFilterBuilder.metadataKey;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.langchain4j.community.store.embedding.redis.RedisEmbeddingStore;
import dev.langchain4j.community.store.memory.chat.redis.RedisChatMemoryStore;
import dev.langchain4j.community.store.memory.chat.redis.StoreType;
import dev.langchain4j.data.document.Metadata;
import dev.langchain4j.data.embedding.Embedding;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.data.segment.TextSegment;
import dev.langchain4j.store.embedding.CosineSimilarity;
import dev.langchain4j.store.embedding.EmbeddingMatch;
import dev.langchain4j.store.embedding.EmbeddingSearchRequest;
import dev.langchain4j.store.embedding.EmbeddingStore;
import dev.langchain4j.store.embedding.RelevanceScore;
import dev.langchain4j.store.embedding.filter.Filter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisPooled;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.search.schemafields.NumericField;
import redis.clients.jedis.search.schemafields.TagField;
import redis.clients.jedis.search.schemafields.TextField;

/** Uses the Redis stores of LangChain4j, and compares each search with the framework's own evaluation of the filter. */
public final class Stores {
    private static final String HOST = "127.0.0.1";
    private static final int DIMENSIONS = 384;
    private static final int SEGMENTS = 600;
    private static final List<String> GENRES = List.of("drama", "comedy", "science fiction");
    private static final List<String> AUTHORS = List.of("ann", "bob", "eve", "Zoë");

    private final Random random = new Random(1);
    private final Map<String, Entry> model = new HashMap<>();

    private record Entry(String id, Embedding embedding, TextSegment segment) {}

    /** The argument is the port of an empty server. */
    @SuppressWarnings("deprecation") // JedisPooled, which applications still use
    public static void main(String[] args) {
        int port = Integer.parseInt(args[0]);
        try (UnifiedJedis jedis = new JedisPooled(
                new HostAndPort(HOST, port),
                DefaultJedisClientConfig.builder().timeoutMillis(60_000).build())) {
            new Stores().embeddings(jedis);
        }
        for (StoreType type : StoreType.values()) {
            chatMemory(port, type);
        }
        System.out.println("passed");
    }

    private static EmbeddingStore<TextSegment> open(UnifiedJedis jedis) {
        return RedisEmbeddingStore.builder()
                .unifiedJedis(jedis)
                .dimension(DIMENSIONS)
                .metadataConfig(Map.of(
                        "genre", TagField.of("$.genre").as("genre"),
                        "year", NumericField.of("$.year").as("year"),
                        "author", TextField.of("$.author").as("author")))
                .build();
    }

    private void embeddings(UnifiedJedis jedis) {
        EmbeddingStore<TextSegment> store = open(jedis);
        check(store, null);
        add(store, 0, SEGMENTS);
        List<Filter> filters = List.of(
                metadataKey("genre").isEqualTo("science fiction"),
                metadataKey("genre").isNotEqualTo("drama"),
                metadataKey("genre").isIn("drama", "comedy"),
                metadataKey("genre").isEqualTo("western"),
                metadataKey("author").isEqualTo("Zoë"),
                metadataKey("author").isIn("ann", "bob"),
                metadataKey("author").isNotIn("ann", "eve"),
                metadataKey("year").isEqualTo(2005),
                metadataKey("year").isGreaterThan(2090),
                metadataKey("year").isLessThanOrEqualTo(2003),
                metadataKey("year").isLessThan(2050).and(metadataKey("genre").isEqualTo("comedy")),
                metadataKey("year")
                        .isGreaterThanOrEqualTo(2099)
                        .or(metadataKey("author").isEqualTo("eve")),
                Filter.not(metadataKey("year")
                        .isLessThan(2080)
                        .or(metadataKey("genre").isEqualTo("drama"))));
        check(store, null);
        for (Filter filter : filters) {
            check(store, filter);
        }

        store = open(jedis); // finds the existing index
        add(store, 0, 20); // replaces segments
        store.removeAll(List.of("id-1", "id-2"));
        model.keySet().removeAll(List.of("id-1", "id-2"));
        // The store removes only the first ten matches of a filter.
        Filter few = metadataKey("year")
                .isGreaterThan(2098)
                .and(metadataKey("author").isIn("Zoë", "ann"));
        store.removeAll(few);
        model.values().removeIf(entry -> few.test(entry.segment().metadata()));
        assertEquals(SEGMENTS - 2 - 6, model.size());
        assertEquals(model.size(), jedis.dbSize());
        for (Filter filter : filters) {
            check(store, filter);
        }

        store.removeAll();
        model.clear();
        check(store, null);
    }

    private void add(EmbeddingStore<TextSegment> store, int from, int to) {
        List<Entry> entries = new ArrayList<>();
        for (int i = from; i < to; i++) {
            Metadata metadata = new Metadata()
                    .put("genre", GENRES.get(random.nextInt(GENRES.size())))
                    .put("author", AUTHORS.get(i % AUTHORS.size()))
                    .put("year", 2000 + i % 100);
            entries.add(new Entry("id-" + i, embedding(), TextSegment.from("A \"text\",\nnumber " + i, metadata)));
        }
        store.addAll(
                entries.stream().map(Entry::id).toList(),
                entries.stream().map(Entry::embedding).toList(),
                entries.stream().map(Entry::segment).toList());
        entries.forEach(entry -> model.put(entry.id(), entry));
    }

    private Embedding embedding() {
        float[] vector = new float[DIMENSIONS];
        for (int i = 0; i < vector.length; i++) {
            vector[i] = (float) random.nextGaussian();
        }
        return Embedding.from(vector);
    }

    private void check(EmbeddingStore<TextSegment> store, Filter filter) {
        Embedding query = embedding();
        List<Entry> expected = model.values().stream()
                .filter(entry -> filter == null || filter.test(entry.segment().metadata()))
                .sorted(Comparator.comparingDouble(entry -> -CosineSimilarity.between(entry.embedding(), query)))
                .limit(12)
                .toList();
        List<EmbeddingMatch<TextSegment>> matches = store.search(EmbeddingSearchRequest.builder()
                        .queryEmbedding(query)
                        .filter(filter)
                        .maxResults(12)
                        .build())
                .matches();
        assertEquals(
                expected.stream().map(Entry::id).toList(),
                matches.stream().map(EmbeddingMatch::embeddingId).toList(),
                String.valueOf(filter));
        for (EmbeddingMatch<TextSegment> match : matches) {
            Entry entry = model.get(match.embeddingId());
            assertEquals(entry.segment(), match.embedded());
            assertEquals(entry.embedding(), match.embedding());
            double similarity = CosineSimilarity.between(entry.embedding(), query);
            assertEquals(RelevanceScore.fromCosineSimilarity(similarity), match.score(), 1e-5);
        }
    }

    private static void chatMemory(int port, StoreType type) {
        RedisChatMemoryStore memory = RedisChatMemoryStore.builder()
                .host(HOST)
                .port(port)
                .prefix("chat:")
                .storeType(type)
                .ttl(3600L)
                .build();
        List<ChatMessage> messages = List.of(UserMessage.from("Grüß dich"), AiMessage.from("Hello"));
        memory.updateMessages("ann", messages);
        assertEquals(messages, memory.getMessages("ann"));
        memory.deleteMessages("ann");
        assertEquals(List.of(), memory.getMessages("ann"));
    }
}
