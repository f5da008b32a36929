package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.server.differential.Subject;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks that no summary, complexity or HELP sentence is a copy or a near copy of one in Redis or Valkey.
 *
 * <p>Formulas such as {@code O(log(N))} and the syntax lines of HELP are facts and are not compared. Case, punctuation,
 * articles and a final "s" are ignored. A sentence is a copy if the remaining words are the same. From four words on,
 * it is a near copy if the two sentences have 80% of their words in common, in the same order.
 */
final class OriginalTextsIT {
    private static final Pattern FORMULA = Pattern.compile("O\\((?:[^()]|\\([^()]*\\))*\\)");
    private static final Pattern WORD = Pattern.compile("[a-z0-9]+");
    private static final Set<String> ARTICLES = Set.of("a", "an", "the");

    private record Sentence(String text, List<String> words) {
        static Sentence of(String text) {
            String prose = FORMULA.matcher(text).replaceAll(" ").toLowerCase(Locale.ROOT);
            return new Sentence(
                    text,
                    WORD.matcher(prose)
                            .results()
                            .map(MatchResult::group)
                            .filter(word -> !ARTICLES.contains(word))
                            .map(word -> word.replaceFirst("s$", ""))
                            .toList());
        }

        boolean copies(Sentence other) {
            if (words.size() < 4) {
                return !words.isEmpty() && words.equals(other.words);
            }
            return 2 * commonWords(other) >= 0.8 * (words.size() + other.words.size());
        }

        /** The length of the longest common subsequence. */
        private int commonWords(Sentence other) {
            int[] lengths = new int[other.words.size() + 1];
            for (String word : words) {
                int diagonal = 0;
                for (int i = 1; i < lengths.length; i++) {
                    int above = lengths[i];
                    lengths[i] = word.equals(other.words.get(i - 1)) ? diagonal + 1 : Math.max(above, lengths[i - 1]);
                    diagonal = above;
                }
            }
            return lengths[other.words.size()];
        }
    }

    @Test
    void detectsNearCopiesButNotFormulas() {
        Sentence original = Sentence.of("O(N) for the N apples in a basket.");
        assertTrue(Sentence.of("O(log(N)) for N apples of the basket").copies(original));
        assertFalse(Sentence.of("O(N) to weigh N apples.").copies(original));
        assertFalse(Sentence.of("O(1)").copies(Sentence.of("O(1)")));
    }

    @Test
    void noSentenceIsCopiedFromAPeer() throws IOException {
        Set<Sentence> theirs = new HashSet<>();
        for (PeerServer server : PeerServer.values()) {
            try (Peer peer = Peer.start(server, "--cluster-enabled", "yes")) {
                collect(peer, (List<?>) peer.call("COMMAND", "DOCS"), theirs);
            }
        }
        Set<Sentence> ours = new HashSet<>();
        try (RunningServer server = RunningServer.clusterNode("--enable-debug-command", "yes");
                RemoteSubject client = new RemoteSubject(server.port())) {
            collect(client, (List<?>) client.call("COMMAND", "DOCS"), ours);
        }
        assertTrue(ours.size() > 500 && theirs.size() > 500, ours.size() + " and " + theirs.size() + " sentences");
        List<String> copies = new ArrayList<>();
        for (Sentence sentence : ours) {
            theirs.stream()
                    .filter(sentence::copies)
                    .findAny()
                    .ifPresent(original -> copies.add(sentence.text() + " <- " + original.text()));
        }
        assertEquals("", String.join("\n", copies));
    }

    private static void collect(Subject server, List<?> docs, Set<Sentence> into) {
        for (int i = 0; i < docs.size(); i += 2) {
            String name = text(docs.get(i));
            if (name.equals("debug") || name.endsWith("|help")) {
                collectHelp((List<?>) server.call(name.replace("|help", ""), "HELP"), into);
            }
            List<?> fields = (List<?>) docs.get(i + 1);
            for (int at = 0; at < fields.size(); at += 2) {
                switch (text(fields.get(at))) {
                    case "summary", "complexity" -> split(text(fields.get(at + 1)), into);
                    case "subcommands" -> collect(server, (List<?>) fields.get(at + 1), into);
                    default -> {}
                }
            }
        }
    }

    /** Collects the heading, and the indented description below each syntax line. */
    private static void collectHelp(List<?> lines, Set<Sentence> into) {
        StringBuilder prose = new StringBuilder(text(lines.get(0)));
        for (Object line : lines.subList(1, lines.size())) {
            prose.append(text(line).startsWith(" ") ? text(line) : "\n");
        }
        split(prose.toString(), into);
    }

    private static void split(String prose, Set<Sentence> into) {
        Pattern.compile("\n|(?<=\\.) ").splitAsStream(prose).forEach(text -> into.add(Sentence.of(text.strip())));
    }

    /** Removes the type marker of a reply. */
    private static String text(Object reply) {
        return reply.toString().substring(1);
    }
}
