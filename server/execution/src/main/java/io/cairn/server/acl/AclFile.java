package io.cairn.server.acl;

import io.cairn.engine.resp.ArgumentSplitter;
import io.cairn.server.config.ConfigText;
import io.cairn.server.config.PrivateFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Reads and writes the {@code aclfile}, which has one line per user with its name and rules.
 *
 * <pre>
 *   file := line*
 *   line := blank* ( '#' any* | 'user' name rule* )? LF
 * </pre>
 *
 * <p>The parser accepts any encoding identified by a byte order mark, any line ending, {@code user} in any letter case,
 * and quoted or unquoted arguments. A file is loaded completely or not at all.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class AclFile {
    private static final String REFUSED =
            "WARNING: ACL errors detected, no change to the previously active ACL rules was performed";

    private static final Pattern BLANKS = Pattern.compile("[ \t]+");

    private final KnownCommands known;
    private final boolean allChannels;
    private final Map<String, User> users = new TreeMap<>();
    private final List<String> errors = new ArrayList<>();

    private AclFile(KnownCommands known, boolean allChannels) {
        this.known = known;
        this.allChannels = allChannels;
    }

    /**
     * Reads the users of a file, by name.
     *
     * @throws AclException if the file has errors; the message names the file and the lines
     */
    static Map<String, User> read(Path path, KnownCommands known, boolean allChannels) {
        AclFile file = parse(path, known, allChannels);
        if (!file.errors.isEmpty()) {
            throw new AclException(String.join(" ", file.errors) + " " + REFUSED);
        }
        return file.users;
    }

    /** The errors in a file. Those of a line start with {@code path:number}. */
    static List<String> errors(Path path, KnownCommands known, boolean allChannels) {
        try {
            return parse(path, known, allChannels).errors;
        } catch (AclException e) {
            return List.of(e.reason());
        }
    }

    private static AclFile parse(Path path, KnownCommands known, boolean allChannels) {
        AclFile file = new AclFile(known, allChannels);
        List<byte[]> lines = ConfigText.lines(contents(path));
        for (int i = 0; i < lines.size(); i++) {
            file.line(lines.get(i), path + ":" + (i + 1));
        }
        return file;
    }

    /** The SHA-256 of a file. */
    static String digest(Path path) {
        return PasswordHash.of(contents(path));
    }

    private static byte[] contents(Path path) {
        try {
            return Files.readAllBytes(path);
        } catch (IOException e) {
            throw new AclException("Error loading ACLs, opening file '" + path + "': " + ConfigText.reason(e));
        }
    }

    private void line(byte[] line, String where) {
        String text = new String(line, StandardCharsets.ISO_8859_1).strip();
        if (text.isEmpty() || text.startsWith("#")) {
            return;
        }
        try {
            List<String> words = words(line);
            if (words.size() < 2 || !words.get(0).toLowerCase(Locale.ROOT).equals("user")) {
                errors.add(where + " should start with user keyword followed by the username.");
                return;
            }
            String name = UserDraft.name(words.get(1).getBytes(StandardCharsets.ISO_8859_1));
            if (users.containsKey(name)) {
                errors.add(where + ": Duplicate user '" + name + "' found.");
                return;
            }
            UserDraft draft = UserDraft.of(known, allChannels);
            draft.apply(words.subList(2, words.size()), "Error in applying operation", UserDraft::withoutPassword);
            users.put(name, draft.user());
        } catch (AclException e) {
            errors.add(where + ": " + e.reason() + (e.reason().endsWith(".") ? "" : "."));
        }
    }

    /** Splits a line. Quotes are special only around an argument, because names and patterns may contain them. */
    private static List<String> words(byte[] line) {
        String text = new String(line, StandardCharsets.ISO_8859_1);
        List<String> words = List.of(BLANKS.split(text.strip()));
        if (words.stream().anyMatch(word -> word.startsWith("\"") || word.startsWith("'"))) {
            List<byte[]> unquoted = ArgumentSplitter.split(line, 0, line.length);
            if (unquoted == null) {
                throw new AclException("Unbalanced quotes");
            }
            return unquoted.stream()
                    .map(word -> new String(word, StandardCharsets.ISO_8859_1))
                    .toList();
        }
        for (String word : BLANKS.split(new String(line, StandardCharsets.UTF_8))) {
            if (ConfigText.hasTypographicQuote(word)) {
                throw new AclException("Typographic quotes: use \" or '");
            }
        }
        return words;
    }

    /**
     * Replaces the file with one line per user.
     *
     * @throws AclException if a user would not be read back; the file is then unchanged
     */
    static void write(Path path, Collection<Account> accounts, KnownCommands known) throws IOException {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        for (Account account : accounts) {
            // A copy, because the user may change while its line is being checked.
            text.writeBytes(savedLine(new Account(account.name(), Objects.requireNonNull(account.user())), known));
            text.write('\n');
        }
        PrivateFile.replace(path, text.toByteArray());
    }

    /** The line of ACL LIST, which Redis can read too, or one with quotes if that would be misread. */
    private static byte[] savedLine(Account account, KnownCommands known) {
        byte[] listed = account.line();
        if (isReadBack(listed, account, known)) {
            return listed;
        }
        byte[] quoted = ("user " + QuotedRules.of(account)).getBytes(StandardCharsets.US_ASCII);
        if (isReadBack(quoted, account, known)) {
            return quoted;
        }
        throw new AclException("There was an error trying to save the ACLs: the rules of user '" + account.name()
                + "' would not be read back");
    }

    private static boolean isReadBack(byte[] line, Account account, KnownCommands known) {
        AclFile file = new AclFile(known, false);
        file.line(line, "");
        return String.valueOf(account.user()).equals(String.valueOf(file.users.get(account.name())));
    }
}
