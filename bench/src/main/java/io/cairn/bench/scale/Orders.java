package io.cairn.bench.scale;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.load.Load;
import io.cairn.bench.process.ServerProcess;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ValueType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.stream.IntStream;

/**
 * Hashes of 1,000 bytes that resemble the orders of a shop. The attributes are unrelated to the order of the keys.
 *
 * <p>Each tenant has {@link #MATCHES} orders with each of five statuses, and {@code created} differs for every order, so
 * the number of matches of a query is known. Texts have words of a Zipf distribution, half of them inflected.
 *
 * <p><i>Immutable.</i>
 */
record Orders(Names keys) implements Loadable {
    static final String INDEX = "orders";
    static final int MATCHES = 1000;
    static final List<String> TAGS = List.of("tenant", "status", "category", "labels");
    static final List<String> NUMBERS = List.of("price", "created");
    static final List<String> TEXTS = List.of("title", "description");

    private static final List<String> STATUSES = List.of("open", "paid", "packed", "shipped", "closed");
    private static final int TENANT_ORDERS = MATCHES * STATUSES.size();
    private static final long FIRST_SECOND = 1_700_000_000;
    private static final int BYTES = 1000;
    private static final int LOAD_PIPELINE = 64;
    private static final String[] WORDS =
            IntStream.range(0, 50_000).mapToObj(Orders::word).toArray(String[]::new);
    private static final double LOG_WORDS = Math.log(WORDS.length);

    /** Rounds the count up to whole tenants. */
    Orders(long count) {
        this(new Names("shop:", (count + TENANT_ORDERS - 1) / TENANT_ORDERS * TENANT_ORDERS));
    }

    private static String word(int rank) {
        StringBuilder word = new StringBuilder();
        for (int rest = rank + 1; rest > 0; rest /= 70) {
            word.append("bcdfgklmnprstv".charAt(rest % 70 / 5)).append("aeiou".charAt(rest % 5));
        }
        return word + List.of("n", "ns", "r", "ring", "l", "ted").get(rank % 6);
    }

    long count() {
        return keys.count();
    }

    /** Returns FT.CREATE. Kvrocks has no TEXT fields. */
    static String definition(boolean hasText) {
        StringJoiner command = new StringJoiner(" ", "FT.CREATE " + INDEX + " ON HASH PREFIX 1 shop: SCHEMA ", "");
        TAGS.forEach(name -> command.add(name + " TAG"));
        NUMBERS.forEach(name -> command.add(name + " NUMERIC"));
        TEXTS.stream().filter(name -> hasText).forEach(name -> command.add(name + " TEXT"));
        return command.toString();
    }

    /** Returns the indexed attributes of an order. */
    Map<String, String> indexed(long number) {
        SplittableRandom random = new SplittableRandom(number);
        long position = keys.permuted(number);
        Map<String, String> fields = new LinkedHashMap<>();
        fields.put("tenant", "tenant" + position / TENANT_ORDERS);
        fields.put("status", STATUSES.get((int) (position % TENANT_ORDERS / MATCHES)));
        fields.put("category", "category" + random.nextInt(200));
        fields.put(
                "labels", "gift" + random.nextInt(10) + ",promo" + random.nextInt(50) + ",zone" + random.nextInt(20));
        fields.put("price", random.nextInt(1000) + "." + random.nextInt(10, 100));
        fields.put("created", Long.toString(FIRST_SECOND + keys.permuted(position)));
        fields.put("title", text(6, random));
        fields.put("description", text(34, random));
        return fields;
    }

    /** Returns a text of that many words. */
    static String text(int words, SplittableRandom random) {
        StringJoiner text = new StringJoiner(" ");
        for (int i = 0; i < words; i++) {
            text.add(WORDS[(int) Math.exp(random.nextDouble() * LOG_WORDS) - 1]);
        }
        return text.toString();
    }

    private Map<String, String> fields(long number) {
        SplittableRandom random = new SplittableRandom(~number);
        Map<String, String> fields = indexed(number);
        fields.put("email", anyWord(random) + "." + anyWord(random) + "@example.com");
        fields.put(
                "address",
                random.nextInt(200) + " " + anyWord(random) + " street, " + random.nextInt(100_000) + " "
                        + anyWord(random));
        fields.put("payment", Long.toHexString(random.nextLong()) + Long.toHexString(random.nextLong()));
        int rest = BYTES - "items".length();
        for (Map.Entry<String, String> field : fields.entrySet()) {
            rest -= field.getKey().length() + field.getValue().length();
        }
        StringJoiner items = new StringJoiner(",", "[", "]");
        while (items.length() < rest - 30) {
            items.add("{\"sku\":\"" + Integer.toHexString(random.nextInt()) + "\",\"name\":\"" + anyWord(random)
                    + "\",\"count\":" + random.nextInt(1, 10) + ",\"cents\":" + random.nextInt(100_000) + "}");
        }
        fields.put("items", items.toString());
        return fields;
    }

    private static String anyWord(SplittableRandom random) {
        return WORDS[random.nextInt(WORDS.length)];
    }

    /** Returns a query for all orders of a tenant. */
    String byTenant(SplittableRandom random) {
        return "@tenant:{tenant" + random.nextLong(count() / TENANT_ORDERS) + "}";
    }

    /** Returns a query with {@link #MATCHES} matches. */
    String byTwoTags(SplittableRandom random) {
        return byTenant(random) + " @status:{" + STATUSES.get(random.nextInt(STATUSES.size())) + "}";
    }

    /** Returns a query with {@link #MATCHES} matches. */
    String byRange(SplittableRandom random) {
        long from = FIRST_SECOND + random.nextLong(count() - MATCHES + 1);
        return "@created:[" + from + " " + (from + MATCHES - 1) + "]";
    }

    /** Returns a query for two words, each of which occurs in 0.4 to 4 % of the orders. */
    static String byTwoWords(SplittableRandom random) {
        return WORDS[random.nextInt(100, 1000)] + " " + WORDS[random.nextInt(100, 1000)];
    }

    @Override
    public String name() {
        return "orders-" + count();
    }

    @Override
    public void writeTo(EntrySink sink) throws IOException {
        for (long number = 0; number < count(); number++) {
            Map<String, String> fields = fields(number);
            sink.begin(0, keys.at(number), -1, ValueType.HASH, fields.size());
            for (Map.Entry<String, String> field : fields.entrySet()) {
                sink.pair(ascii(field.getKey()), ascii(field.getValue()));
            }
            sink.end();
        }
    }

    /** Creates the index first, so that it is complete with the last write. */
    @Override
    public void sendTo(ServerProcess server) throws IOException {
        try (SearchClient client = new SearchClient(server)) {
            client.call(definition(false));
        }
        new Load(new Traffic((number, random) -> write(number, Map.of())), LOAD_PIPELINE, 0)
                .complete("127.0.0.1", server.port(), 1, count());
    }

    /** Returns the HSET of a complete order, with some attributes replaced. */
    byte[][] write(long number, Map<String, String> changes) {
        Map<String, String> fields = fields(number);
        fields.putAll(changes);
        List<byte[]> command = new ArrayList<>(List.of(ascii("HSET"), keys.at(number)));
        fields.forEach((name, value) -> command.addAll(List.of(ascii(name), ascii(value))));
        return command.toArray(byte[][]::new);
    }
}
