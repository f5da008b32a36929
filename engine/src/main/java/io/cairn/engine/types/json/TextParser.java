package io.cairn.engine.types.json;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Writer;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.function.LongConsumer;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.exc.UnexpectedEndOfInputException;
import tools.jackson.core.json.JsonFactory;

/**
 * Parses JSON text with Jackson, and makes it canonical.
 *
 * <p>The JDK decodes the input, because Jackson accepts some invalid UTF-8. Jackson's limits and its shared table of
 * names are turned off, so that the result depends on nothing but the input.
 *
 * <p><i>Thread-safe.</i>
 */
public final class TextParser {
    /**
     * A canonical value without references.
     *
     * @param depth its deepest nesting of containers
     */
    public record Parsed(JsonValue value, int depth) {}

    /** Longer input is decoded in parts. */
    private static final int DECODED_AT_ONCE_BYTES = 64 << 10;

    private static final int MAX_SAFE_DIGITS = 18;
    private static final int MAX_INTEGER_CHARS = 20;

    private static final JsonFactory FACTORY = JsonFactory.builder()
            .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
            .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
            .enable(StreamReadFeature.USE_FAST_DOUBLE_PARSER)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(Integer.MAX_VALUE)
                    .maxNameLength(Integer.MAX_VALUE)
                    .maxNumberLength(Integer.MAX_VALUE)
                    .maxStringLength(Integer.MAX_VALUE)
                    .maxDocumentLength(-1)
                    .maxTokenCount(-1)
                    .build())
            .build();

    private final JsonParser parser;
    private final CanonicalWriter writer;
    private final boolean streamsStrings;
    private char[] name = new char[32];

    private TextParser(JsonParser parser, CanonicalWriter writer, boolean streamsStrings) {
        this.parser = parser;
        this.writer = writer;
        this.streamsStrings = streamsStrings;
    }

    /**
     * Parses one value.
     *
     * @param reserve is told the heap that is about to be allocated
     * @throws InvalidJsonException if the text is not JSON in UTF-8, or is nested deeper than {@code maxDepth}
     */
    public static Parsed parse(byte[] text, int maxDepth, LongConsumer reserve) {
        CanonicalWriter writer = new CanonicalWriter(text.length, maxDepth, reserve, null);
        try {
            if (text.length > DECODED_AT_ONCE_BYTES) {
                parse(new ReservingInput(text, writer.text(), reserve), writer);
            } else {
                CharBuffer chars = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(text));
                JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), chars.array(), 0, chars.limit());
                new TextParser(parser, writer, false).run();
            }
        } catch (IOException e) {
            throw CanonicalWriter.invalidUtf8(); // Reading an array fails in no other way.
        }
        TextBuffer canonical = writer.text();
        return new Parsed(new JsonValue(canonical.bytes(), 0, canonical.length()), writer.deepest());
    }

    /** Parses the one value of a stream, in memory that does not depend on the length of its strings. */
    static void parse(InputStream text, CanonicalWriter writer) throws IOException {
        InputStreamReader chars = new InputStreamReader(text, StandardCharsets.UTF_8.newDecoder());
        new TextParser(FACTORY.createParser(ObjectReadContext.empty(), chars), writer, true).run();
    }

    private void run() throws IOException {
        boolean isComplete = false;
        try (parser) {
            try {
                do {
                    JsonToken token = parser.nextToken();
                    if (token == null) {
                        throw new InvalidJsonException("EOF while parsing a value");
                    }
                    write(token);
                } while (!parser.streamReadContext().inRoot());
                isComplete = true;
                if (parser.nextToken() != null) {
                    throw new InvalidJsonException("trailing characters");
                }
            } catch (InvalidJsonException e) {
                throw located(e.problem());
            } catch (UnexpectedEndOfInputException e) {
                throw located(isComplete ? "trailing characters" : "EOF while parsing a value");
            } catch (StreamReadException e) {
                throw located(isComplete ? "trailing characters" : "expected value");
            }
        } catch (JacksonIOException e) {
            if (e.getCause() instanceof CharacterCodingException) {
                throw CanonicalWriter.invalidUtf8();
            }
            throw e.getCause();
        }
    }

    private InvalidJsonException located(String problem) {
        TokenStreamLocation location = parser.currentLocation();
        return new InvalidJsonException(
                problem + " at line " + location.getLineNr() + " column " + (location.getColumnNr() - 1));
    }

    private void write(JsonToken token) {
        switch (token) {
            case START_OBJECT, START_ARRAY -> writer.begin(token == JsonToken.START_OBJECT);
            case END_OBJECT, END_ARRAY -> writer.end();
            case PROPERTY_NAME -> name(parser.currentName());
            case VALUE_STRING -> string();
            case VALUE_NUMBER_INT -> integer();
            case VALUE_NUMBER_FLOAT -> writer.real(parser.getDoubleValue());
            default -> writer.scalar(token.asString());
        }
    }

    private void name(String text) {
        if (name.length < text.length()) {
            name = new char[text.length()];
        }
        text.getChars(0, text.length(), name, 0);
        writer.beginString();
        writer.characters(name, 0, text.length());
        writer.endString();
    }

    private void string() {
        writer.beginString();
        if (streamsStrings) {
            parser.readString(new Characters());
        } else {
            char[] chars = parser.getStringCharacters();
            writer.characters(chars, parser.getStringOffset(), parser.getStringOffset() + parser.getStringLength());
        }
        writer.endString();
    }

    /** An integer beyond 64 bits becomes a double, and so does minus zero. */
    private void integer() {
        char[] digits = parser.getStringCharacters();
        int from = parser.getStringOffset();
        int length = parser.getStringLength();
        if (digits[from] == '-' && digits[from + 1] == '0') {
            writer.real(-0.0);
        } else if (length <= MAX_SAFE_DIGITS || (length <= MAX_INTEGER_CHARS && fits(parser.getString()))) {
            writer.integer(digits, from, from + length);
        } else {
            writer.real(Double.parseDouble(parser.getString()));
        }
    }

    static boolean fits(String digits) {
        BigInteger value = new BigInteger(digits);
        return value.bitLength() <= (value.signum() < 0 ? Long.SIZE - 1 : Long.SIZE);
    }

    /**
     * Reserves heap for the longest run of input that has produced no output. Names and numbers are such runs, because
     * Jackson reads them whole.
     */
    private static final class ReservingInput extends ByteArrayInputStream {
        /** Such a token is copied several times, with two bytes for each character. */
        private static final long HEAP_FACTOR = 10;

        private final TextBuffer output;
        private final LongConsumer reserve;
        private int outputLength;
        private int runStart;
        private int longestRun = DECODED_AT_ONCE_BYTES;

        ReservingInput(byte[] text, TextBuffer output, LongConsumer reserve) {
            super(text);
            this.output = output;
            this.reserve = reserve;
        }

        @Override
        public synchronized int read(byte[] target, int from, int length) {
            if (output.length() != outputLength) {
                outputLength = output.length();
                runStart = pos;
            } else if (pos - runStart > longestRun) {
                reserve.accept(HEAP_FACTOR * (pos - runStart - longestRun));
                longestRun = pos - runStart;
            }
            return super.read(target, from, length);
        }
    }

    /** Receives the parts of a string. */
    private final class Characters extends Writer {
        @Override
        public void write(char[] chars, int from, int count) {
            writer.characters(chars, from, from + count);
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }
}
