package io.cairn.server.search.request;

import io.cairn.engine.entry.ByteText;
import io.cairn.server.search.query.Condition;
import io.cairn.server.search.query.Keyword;
import io.cairn.server.search.schema.Analyzer;
import io.cairn.server.search.schema.Field;
import io.cairn.server.search.schema.Words;
import io.cairn.server.search.view.Deadline;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Marks the words of a query in a text, and reduces the text to the fragments around them. */
final class Highlighter {
    /** Matches that are further apart than this many words are in different fragments. */
    private static final int MAX_GAP_WORDS = 8;

    /** As in Redis, the length of a context is converted from words to bytes by this estimate. */
    private static final int WORD_BYTES = 6;

    /** The heap of an analyzed text and its result, per byte. */
    private static final int TEXT_FACTOR = 20;

    private static final int MATCH_BYTES = 64;
    private static final Pattern SPACES = Pattern.compile("\\s+");

    /** What surrounds a match. */
    record Tags(String open, String close) {
        static final Tags DEFAULT = new Tags("<b>", "</b>");
        static final Tags NONE = new Tags("", "");
    }

    /** The most fragments, the words of context in each, and what follows each. */
    record Summary(int fragments, int words, String separator) {
        static final Summary DEFAULT = new Summary(3, 20, "... ");
    }

    private record Match(int keyword, int position, int start, int end) {}

    /** Neighbouring matches, and the number of different keywords among them. */
    private record Fragment(List<Match> matches, long keywords) {
        Match first() {
            return matches.get(0);
        }

        Match last() {
            return matches.get(matches.size() - 1);
        }
    }

    private final Analyzer analyzer;
    private final Condition condition;
    private final Deadline deadline;

    Highlighter(Analyzer analyzer, Condition condition, Deadline deadline) {
        this.analyzer = analyzer;
        this.condition = condition;
        this.deadline = deadline;
    }

    /** Returns the whole value with its matches marked, or its summary. That of a text without a match is its beginning. */
    byte[] format(Field field, byte[] value, Tags tags, @Nullable Summary summary, LongConsumer reserve) {
        reserve.accept((long) TEXT_FACTOR * value.length);
        String text = ByteText.of(value);
        long added = (long) tags.open().length()
                + tags.close().length()
                + (summary == null ? 0 : summary.separator().length());
        List<Match> matches = matches(field, text, () -> reserve.accept(MATCH_BYTES + 4 * added));
        if (summary == null) {
            return ByteText.bytes(mark(text, 0, text.length(), matches, tags, UnaryOperator.identity()));
        }
        if (matches.isEmpty()) {
            long words = Math.min(text.length(), (long) summary.fragments() * summary.words() + 1);
            return ByteText.bytes(withSingleSpaces(beginning(text, WORD_BYTES * words)));
        }
        return ByteText.bytes(summarize(text, best(matches, summary.fragments()), tags, summary));
    }

    /** A text without separators, such as a Japanese one, is cut between two characters. */
    private static String beginning(String text, long maxBytes) {
        int end = endBefore(text, 0, maxBytes);
        if (end == 0 && maxBytes < text.length()) {
            end = (int) maxBytes;
            while (end > 0 && (text.charAt(end) & 0xC0) == 0x80) {
                end--;
            }
        }
        return text.substring(0, end);
    }

    private List<Match> matches(Field field, String text, Runnable reserveOne) {
        List<Condition.OnTerms> wanted = Keyword.of(condition).stream()
                .map(Keyword::terms)
                .filter(terms -> terms.fields().contains(field))
                .toList();
        Words words = analyzer.words(List.of(text), !field.has("NOSTEM"), false);
        int[] offsets = analyzer.offsets(text);
        List<Match> matches = new ArrayList<>();
        int matched = -1;
        for (int i = 0; i < words.size(); i++) {
            int position = words.position(i);
            for (int keyword = 0; keyword < wanted.size() && position != matched; keyword++) {
                deadline.step();
                if (wanted.get(keyword).accepts(field, words, i)) {
                    reserveOne.run();
                    matches.add(new Match(keyword, position, offsets[2 * position], offsets[2 * position + 1]));
                    matched = position;
                }
            }
        }
        return matches;
    }

    /** Returns the fragments with the most keywords, in the order of the text. */
    private static List<Fragment> best(List<Match> matches, int count) {
        List<Fragment> fragments = new ArrayList<>();
        int from = 0;
        for (int to = 1; to <= matches.size(); to++) {
            if (to == matches.size()
                    || matches.get(to).position() - matches.get(to - 1).position() > MAX_GAP_WORDS) {
                List<Match> some = matches.subList(from, to);
                fragments.add(new Fragment(
                        some, some.stream().mapToInt(Match::keyword).distinct().count()));
                from = to;
            }
        }
        return fragments.stream()
                .sorted(Comparator.comparingLong(Fragment::keywords).reversed())
                .limit(count)
                .sorted(Comparator.comparingInt(fragment -> fragment.first().start()))
                .toList();
    }

    private static String summarize(String text, List<Fragment> fragments, Tags tags, Summary summary) {
        StringBuilder result = new StringBuilder();
        for (int i = 0; i < fragments.size(); i++) {
            Fragment fragment = fragments.get(i);
            int between = fragment.last().position()
                    - fragment.first().position()
                    + 1
                    - fragment.matches().size();
            long context = (long) WORD_BYTES * (Math.max(0, summary.words() - between) / 2);
            int earliest = i == 0 ? 0 : fragments.get(i - 1).last().end();
            int latest = i + 1 == fragments.size()
                    ? text.length()
                    : fragments.get(i + 1).first().start();
            int from = startAfter(
                    text,
                    (int) Math.max(earliest, fragment.first().start() - context),
                    fragment.first().start());
            int to = endBefore(
                    text,
                    fragment.last().end(),
                    Math.min(latest, fragment.last().end() + context));
            result.append(mark(text, from, to, fragment.matches(), tags, Highlighter::withSingleSpaces))
                    .append(summary.separator());
        }
        return result.toString();
    }

    /** Returns the first start of the text or of a word within inclusive bounds, or else the upper one. */
    private static int startAfter(String text, int min, int max) {
        int at = min;
        while (at > 0 && at < max && (Analyzer.isLetter(text.charAt(at - 1)) || !Analyzer.isLetter(text.charAt(at)))) {
            at++;
        }
        return at;
    }

    /** Returns the last end of the text or of a word within inclusive bounds, or else the lower one. */
    private static int endBefore(String text, int min, long max) {
        int at = (int) Math.min(max, text.length());
        while (at > min
                && at < text.length()
                && (Analyzer.isLetter(text.charAt(at)) || !Analyzer.isLetter(text.charAt(at - 1)))) {
            at--;
        }
        return at;
    }

    private static String mark(
            String text, int from, int to, List<Match> matches, Tags tags, UnaryOperator<String> context) {
        StringBuilder marked = new StringBuilder(to - from);
        int at = from;
        for (Match match : matches) {
            marked.append(context.apply(text.substring(at, match.start())));
            marked.append(tags.open()).append(text, match.start(), match.end()).append(tags.close());
            at = match.end();
        }
        return marked.append(context.apply(text.substring(at, to))).toString();
    }

    private static String withSingleSpaces(String text) {
        return SPACES.matcher(text).replaceAll(" ");
    }
}
