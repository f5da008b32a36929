package io.cairn.server.search.schema;

import io.cairn.engine.entry.ByteText;
import io.cairn.platform.heap.HeapLimit;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.tartarus.snowball.SnowballStemmer;
import org.tartarus.snowball.ext.ArabicStemmer;
import org.tartarus.snowball.ext.ArmenianStemmer;
import org.tartarus.snowball.ext.BasqueStemmer;
import org.tartarus.snowball.ext.CatalanStemmer;
import org.tartarus.snowball.ext.DanishStemmer;
import org.tartarus.snowball.ext.DutchStemmer;
import org.tartarus.snowball.ext.EnglishStemmer;
import org.tartarus.snowball.ext.FinnishStemmer;
import org.tartarus.snowball.ext.FrenchStemmer;
import org.tartarus.snowball.ext.GermanStemmer;
import org.tartarus.snowball.ext.GreekStemmer;
import org.tartarus.snowball.ext.HindiStemmer;
import org.tartarus.snowball.ext.HungarianStemmer;
import org.tartarus.snowball.ext.IndonesianStemmer;
import org.tartarus.snowball.ext.IrishStemmer;
import org.tartarus.snowball.ext.ItalianStemmer;
import org.tartarus.snowball.ext.LithuanianStemmer;
import org.tartarus.snowball.ext.NepaliStemmer;
import org.tartarus.snowball.ext.NorwegianStemmer;
import org.tartarus.snowball.ext.PortugueseStemmer;
import org.tartarus.snowball.ext.RomanianStemmer;
import org.tartarus.snowball.ext.RussianStemmer;
import org.tartarus.snowball.ext.SerbianStemmer;
import org.tartarus.snowball.ext.SpanishStemmer;
import org.tartarus.snowball.ext.SwedishStemmer;
import org.tartarus.snowball.ext.TamilStemmer;
import org.tartarus.snowball.ext.TurkishStemmer;
import org.tartarus.snowball.ext.YiddishStemmer;

/**
 * The Snowball stemmer of a language.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Stemmer {
    private static final int MAX_CACHED_BYTES = 20;
    private static final int ENTRY_BYTES = 128;

    /** Recent stems by the hash of their words, because most words recur. A race only repeats the work. */
    private static final @Nullable Stem[] RECENT =
            new Stem[Integer.highestOneBit((int) HeapLimit.STEMS.bytes() / ENTRY_BYTES)];

    private record Stem(Class<?> algorithm, String word, String stem) {}

    private final SnowballStemmer snowball;

    /**
     * Creates the stemmer of a language that is named in any case.
     *
     * @throws CommandException if there is none
     */
    public Stemmer(String language) {
        snowball = switch (language.toLowerCase(Locale.ROOT)) {
            case "arabic" -> new ArabicStemmer();
            case "armenian" -> new ArmenianStemmer();
            case "basque" -> new BasqueStemmer();
            case "catalan" -> new CatalanStemmer();
            case "danish" -> new DanishStemmer();
            case "dutch" -> new DutchStemmer();
            case "english" -> new EnglishStemmer();
            case "finnish" -> new FinnishStemmer();
            case "french" -> new FrenchStemmer();
            case "german" -> new GermanStemmer();
            case "greek" -> new GreekStemmer();
            case "hindi" -> new HindiStemmer();
            case "hungarian" -> new HungarianStemmer();
            case "indonesian" -> new IndonesianStemmer();
            case "irish" -> new IrishStemmer();
            case "italian" -> new ItalianStemmer();
            case "lithuanian" -> new LithuanianStemmer();
            case "nepali" -> new NepaliStemmer();
            case "norwegian" -> new NorwegianStemmer();
            case "portuguese" -> new PortugueseStemmer();
            case "romanian" -> new RomanianStemmer();
            case "russian" -> new RussianStemmer();
            case "serbian" -> new SerbianStemmer();
            case "spanish" -> new SpanishStemmer();
            case "swedish" -> new SwedishStemmer();
            case "tamil" -> new TamilStemmer();
            case "turkish" -> new TurkishStemmer();
            case "yiddish" -> new YiddishStemmer();
            default -> throw SearchErrors.unsupported("the language " + language);
        };
    }

    /** Returns the stem of a word in lower case. Both are byte strings. */
    public String stem(String word) {
        int slot = word.hashCode() & (RECENT.length - 1);
        Stem known = RECENT[slot];
        if (known != null
                && known.algorithm() == snowball.getClass()
                && known.word().equals(word)) {
            return known.stem();
        }
        String stem = compute(word);
        if (word.length() <= MAX_CACHED_BYTES) {
            RECENT[slot] = new Stem(snowball.getClass(), word, stem.equals(word) ? word : stem);
        }
        return stem;
    }

    private String compute(String word) {
        boolean isAscii = isAscii(word);
        snowball.setCurrent(isAscii ? word : ByteText.display(word));
        snowball.stem();
        String stem = snowball.getCurrent();
        return isAscii(stem) ? stem : ByteText.of(stem.getBytes(StandardCharsets.UTF_8));
    }

    static boolean isAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) >= 0x80) {
                return false;
            }
        }
        return true;
    }
}
