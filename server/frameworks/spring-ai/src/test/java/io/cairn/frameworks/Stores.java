package io.cairn.frameworks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import org.springframework.ai.document.Document;
import org.springframework.ai.embedding.Embedding;
import org.springframework.ai.embedding.EmbeddingModel;
import org.springframework.ai.embedding.EmbeddingRequest;
import org.springframework.ai.embedding.EmbeddingResponse;
import org.springframework.ai.vectorstore.SearchRequest;
import org.springframework.ai.vectorstore.redis.RedisVectorStore;
import org.springframework.ai.vectorstore.redis.RedisVectorStore.MetadataField;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClient;

/** Uses the Redis vector store of Spring AI, and compares each search with a scan of the documents. */
public final class Stores {
    private static final int DIMENSIONS = 1536;
    private static final int DOCUMENTS = 300;
    private static final List<String> COUNTRIES = List.of("BG", "NL", "New Zealand");

    private static final Map<String, Predicate<Book>> FILTERS = Map.of(
            "country == 'BG'", book -> book.country().equals("BG"),
            "country != 'New Zealand'", book -> !book.country().equals("New Zealand"),
            "country in ['BG', 'New Zealand']", book -> !book.country().equals("NL"),
            "country nin ['BG', 'NL']", book -> book.country().equals("New Zealand"),
            "year > 2047", book -> book.year() > 2047,
            "year <= 2001 && country == 'NL'",
                    book -> book.year() <= 2001 && book.country().equals("NL"),
            "year == 2010 && country == 'BG' || year >= 2049",
                    book -> (book.year() == 2010 && book.country().equals("BG")) || book.year() >= 2049,
            "NOT(year < 2040 || country == 'BG')",
                    book -> book.year() >= 2040 && !book.country().equals("BG"),
            "topic == 'mountains'", book -> book.topic().contains("mountain"),
            "country == 'FR'", book -> false);

    private final Map<String, Book> model = new HashMap<>();

    private record Book(String id, String text, String country, int year, String topic) {
        Document document() {
            return new Document(id, text, Map.of("country", country, "year", year, "topic", topic));
        }
    }

    /** Generates a vector from the hash code of each text. */
    private static final class GeneratedEmbeddings implements EmbeddingModel {
        @Override
        public EmbeddingResponse call(EmbeddingRequest request) {
            List<Embedding> embeddings = new ArrayList<>();
            request.getInstructions().forEach(text -> embeddings.add(new Embedding(vector(text), embeddings.size())));
            return new EmbeddingResponse(embeddings);
        }

        @Override
        public float[] embed(Document document) {
            return vector(document.getText());
        }

        @Override
        public int dimensions() {
            return DIMENSIONS;
        }
    }

    /** The argument is the port of an empty server. */
    public static void main(String[] args) {
        try (RedisClient jedis = RedisClient.builder()
                .hostAndPort(new HostAndPort("127.0.0.1", Integer.parseInt(args[0])))
                .clientConfig(
                        DefaultJedisClientConfig.builder().timeoutMillis(60_000).build())
                .build()) {
            for (RedisVectorStore.Algorithm algorithm : RedisVectorStore.Algorithm.values()) {
                new Stores().run(jedis, algorithm);
            }
        }
        System.out.println("passed");
    }

    private static RedisVectorStore open(RedisClient jedis, RedisVectorStore.Algorithm algorithm) {
        RedisVectorStore store = RedisVectorStore.builder(jedis, new GeneratedEmbeddings())
                .indexName("index-" + algorithm)
                .prefix(algorithm + ":")
                .vectorAlgorithm(algorithm)
                .metadataFields(
                        MetadataField.tag("country"), MetadataField.numeric("year"), MetadataField.text("topic"))
                .initializeSchema(true)
                .build();
        store.afterPropertiesSet();
        return store;
    }

    private void run(RedisClient jedis, RedisVectorStore.Algorithm algorithm) {
        RedisVectorStore store = open(jedis, algorithm);
        add(store, DOCUMENTS, "first edition");
        checkAll(store);

        store = open(jedis, algorithm); // finds the existing index
        add(store, 20, "second edition");
        store.delete(List.of("id-1", "id-2"));
        model.keySet().removeAll(List.of("id-1", "id-2"));
        store.delete("year == 2049 && country != 'NL'"); // the store deletes only the first ten matches
        model.values().removeIf(book -> book.year() == 2049 && !book.country().equals("NL"));
        checkAll(store);

        SearchRequest same = SearchRequest.builder()
                .query(model.get("id-7").text())
                .similarityThreshold(0.99)
                .build();
        assertEquals(
                List.of("id-7"),
                store.similaritySearch(same).stream().map(Document::getId).toList());
    }

    private void add(RedisVectorStore store, int count, String edition) {
        List<Document> documents = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String topic = i % 7 == 0 ? "The high mountain" : "The sea";
            Book book = new Book("id-" + i, "Book " + i + ", " + edition, COUNTRIES.get(i % 3), 2000 + i % 50, topic);
            model.put(book.id(), book);
            documents.add(book.document());
        }
        store.add(documents);
    }

    private void checkAll(RedisVectorStore store) {
        check(store, null, book -> true);
        FILTERS.forEach((filter, predicate) -> check(store, filter, predicate));
    }

    private void check(RedisVectorStore store, String filter, Predicate<Book> predicate) {
        String question = "a question about " + filter;
        float[] query = vector(question);
        Map<String, Double> scores = new HashMap<>();
        model.values().stream()
                .filter(predicate)
                .forEach(book -> scores.put(book.id(), (1 + cosine(query, vector(book.text()))) / 2));
        List<Document> found = store.similaritySearch(SearchRequest.builder()
                .query(question)
                .topK(12)
                .filterExpression(filter)
                .build());
        assertEquals(
                scores.keySet().stream()
                        .sorted(Comparator.comparingDouble(id -> -scores.get(id)))
                        .limit(12)
                        .toList(),
                found.stream().map(Document::getId).toList(),
                filter);
        for (Document document : found) {
            Book book = model.get(document.getId());
            assertEquals(book.text(), document.getText());
            assertEquals(book.country(), document.getMetadata().get("country"));
            assertEquals(String.valueOf(book.year()), document.getMetadata().get("year"));
            assertEquals(scores.get(book.id()), document.getScore(), 1e-5);
        }
    }

    private static float[] vector(String text) {
        Random random = new Random(text.hashCode());
        float[] vector = new float[DIMENSIONS];
        for (int i = 0; i < vector.length; i++) {
            vector[i] = random.nextFloat() - 0.5f;
        }
        return vector;
    }

    private static double cosine(float[] one, float[] other) {
        return dot(one, other) / Math.sqrt(dot(one, one) * dot(other, other));
    }

    private static double dot(float[] one, float[] other) {
        double sum = 0;
        for (int i = 0; i < one.length; i++) {
            sum += (double) one[i] * other[i];
        }
        return sum;
    }
}
