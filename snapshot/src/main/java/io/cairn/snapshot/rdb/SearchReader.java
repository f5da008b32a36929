package io.cairn.snapshot.rdb;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.IndexSchema;
import io.cairn.engine.entry.ModuleValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates the {@linkplain SearchCodes index definitions of Redis} into the arguments of FT.CREATE. */
final class SearchReader {
    private static final Logger LOG = LoggerFactory.getLogger(SearchReader.class);

    /** The only argument of an index of which nothing but the name could be read. No schema accepts it. */
    private static final String UNREADABLE = "UNREADABLE_IN_THE_SNAPSHOT";

    private static final int MAX_TEXT_BYTES = 1 << 20;

    private final ModuleValue fields;

    private SearchReader(ModuleValue fields) {
        this.fields = fields;
    }

    /**
     * Returns the definitions. One that is not understood must not cost the keys, so it is returned in a form that is
     * reported as unsupported, and those after it are logged as lost.
     */
    static List<IndexDefinition> read(ModuleValue fields) throws IOException {
        SearchReader reader = new SearchReader(fields);
        List<IndexDefinition> all = new ArrayList<>();
        long count = 0;
        String name = null;
        try {
            for (count = reader.number(); all.size() < count; name = null) {
                name = reader.text();
                all.add(reader.index(name));
            }
        } catch (ModuleValue.InvalidException e) {
            LOG.warn(
                    "cannot read all index definitions of the snapshot; create them again read={} count={} version={} reason=\"{}\"",
                    all.size(),
                    count,
                    fields.version(),
                    e.getMessage());
            if (name != null) {
                all.add(new IndexDefinition(name, List.of(UNREADABLE), List.of()));
            }
        }
        return all;
    }

    /** Whether a definition stands for one that could not be read, and for all that followed it. */
    static boolean isUnreadable(IndexDefinition index) {
        return index.arguments().equals(List.of(UNREADABLE));
    }

    private IndexDefinition index(String name) throws IOException {
        if (fields.version() < SearchCodes.OLDEST_VERSION || fields.version() > SearchCodes.NEWEST_VERSION) {
            throw new ModuleValue.InvalidException("unsupported encoding version");
        }
        long flags = number();
        List<String> schema = new ArrayList<>(List.of("SCHEMA"));
        for (long count = number(); count > 0; count--) {
            if (schema.size() > 1) {
                Collections.addAll(schema, "SCHEMA", "ADD"); // or a field named like an option would be taken for one
            }
            field(schema);
        }
        List<String> arguments = rule();
        if ((flags & SearchCodes.SKIPS_INITIAL_SCAN) != 0) {
            arguments.add(IndexSchema.SKIP_INITIAL_SCAN);
        }
        if ((flags & SearchCodes.STORES_TERM_OFFSETS) == 0) {
            arguments.add("NOOFFSETS");
        }
        if ((flags & SearchCodes.STORES_FIELDS) == 0) {
            arguments.add("NOFIELDS");
        }
        if ((flags & SearchCodes.HAS_STOP_WORDS) != 0) {
            List<String> words = new ArrayList<>();
            for (long count = number(); count > 0; count--) {
                words.add(bytes());
            }
            addCounted(arguments, "STOPWORDS", words);
        }
        long synonyms = (flags & SearchCodes.HAS_SYNONYMS) == 0 ? 0 : number();
        for (long i = 0; i < synonyms; i++) {
            text();
            texts();
        }
        long timeoutMillis = number();
        if ((flags & SearchCodes.IS_TEMPORARY) != 0) {
            Collections.addAll(arguments, "TEMPORARY", Long.toString(timeoutMillis / 1000));
        }
        IndexDefinition index = new IndexDefinition(name, arguments, texts()).altered(schema);
        return synonyms > 0 ? index.withSynonyms() : index;
    }

    private List<String> rule() throws IOException {
        List<String> arguments = new ArrayList<>(List.of("ON", text()));
        addCounted(arguments, "PREFIX", texts());
        for (String option : SearchCodes.RULE_OPTIONS) {
            if (number() != 0) {
                Collections.addAll(arguments, option, text());
            }
        }
        Collections.addAll(arguments, "SCORE", real(), "LANGUAGE", choice(SearchCodes.LANGUAGES));
        if (fields.version() >= SearchCodes.REDIS_8_0) {
            number();
        }
        return arguments;
    }

    private void field(List<String> into) throws IOException {
        String name = text();
        Collections.addAll(into, number() == 0 ? name : text(), "AS", name);
        long type = number();
        IndexSchema.Kind kind = Arrays.stream(IndexSchema.Kind.values())
                .filter(known -> SearchCodes.of(known) == type)
                .findAny()
                .orElseThrow(() -> new ModuleValue.InvalidException("unknown field type " + type));
        into.add(kind.name());
        long options = number();
        number(); // its position among the sortable fields
        switch (kind) {
            case TEXT -> {
                number();
                Collections.addAll(into, "WEIGHT", real());
            }
            case TAG -> tag(into);
            case VECTOR -> vector(into);
            case GEOSHAPE -> into.add(choice(SearchCodes.COORDINATES));
            case NUMERIC, GEO -> {}
        }
        for (int bit = 0; bit < SearchCodes.FIELD_OPTIONS.size(); bit++) {
            String option = SearchCodes.FIELD_OPTIONS.get(bit);
            if ((options >> bit & 1) != 0 && !option.isEmpty()) {
                into.addAll(option.equals("PHONETIC") ? List.of(option, "dm:en") : List.of(option));
            }
        }
    }

    private void tag(List<String> into) throws IOException {
        if ((number() & SearchCodes.TAG_CASE_SENSITIVE) != 0) {
            into.add("CASESENSITIVE");
        }
        String separator = bytes();
        if (!separator.equals("\0")) {
            Collections.addAll(into, "SEPARATOR", separator);
        }
    }

    private void vector(List<String> into) throws IOException {
        number(); // the size of a vector
        long algorithm = number();
        boolean isGraph = algorithm == SearchCodes.TIERED;
        if (isGraph ? number() != SearchCodes.HNSW : algorithm != SearchCodes.FLAT) {
            throw new ModuleValue.InvalidException("unsupported vector algorithm");
        }
        skip(isGraph ? 1 : 0);
        List<String> options = new ArrayList<>(List.of(
                "TYPE",
                choice(SearchCodes.VECTOR_TYPES),
                "DIM",
                Long.toString(number()),
                "DISTANCE_METRIC",
                choice(SearchCodes.METRICS)));
        skip(fields.version() > SearchCodes.REDIS_8_0 ? 1 : isGraph ? 2 : 3);
        if (isGraph) {
            for (String option : List.of("M", "EF_CONSTRUCTION", "EF_RUNTIME")) {
                Collections.addAll(options, option, Long.toString(number()));
            }
            skip(fields.version() == SearchCodes.NEWEST_VERSION ? 2 : fields.version() > SearchCodes.REDIS_8_0 ? 1 : 0);
        }
        addCounted(into, isGraph ? "HNSW" : "FLAT", options);
    }

    private static void addCounted(List<String> into, String option, List<String> values) {
        Collections.addAll(into, option, Integer.toString(values.size()));
        into.addAll(values);
    }

    private void skip(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            fields.next(ModuleValue.Field.class);
        }
    }

    private String choice(List<String> names) throws IOException {
        long code = number();
        return code >= 0 && code < names.size() ? names.get((int) code) : "unknown-" + code;
    }

    private long number() throws IOException {
        return fields.next(ModuleValue.Int.class).value();
    }

    private String real() throws IOException {
        return Double.toString(fields.next(ModuleValue.Real.class).value());
    }

    private List<String> texts() throws IOException {
        List<String> texts = new ArrayList<>();
        for (long count = number(); count > 0; count--) {
            texts.add(text());
        }
        return texts;
    }

    private String text() throws IOException {
        String bytes = bytes();
        return bytes.endsWith("\0") ? bytes.substring(0, bytes.length() - 1) : bytes;
    }

    private String bytes() throws IOException {
        ModuleValue.Text text = fields.next(ModuleValue.Text.class);
        if (text.length() > MAX_TEXT_BYTES) {
            throw new ModuleValue.InvalidException("a string has " + text.length() + " bytes");
        }
        return ByteText.of(text.bytes().readNBytes((int) text.length()));
    }
}
