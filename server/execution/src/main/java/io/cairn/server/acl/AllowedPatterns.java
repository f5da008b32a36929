package io.cairn.server.acl;

import io.cairn.server.command.Glob;
import io.cairn.server.command.VisibleKeys;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * The key patterns that give a user the access that a call needs.
 *
 * <p><i>Immutable.</i>
 */
record AllowedPatterns(List<NamePattern> patterns) implements VisibleKeys {
    @Override
    public boolean test(byte[] key) {
        for (int i = 0; i < patterns.size(); i++) {
            if (patterns.get(i).matches(key)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public List<byte[]> prefixes() {
        return patterns.stream().map(NamePattern::prefix).toList();
    }

    @Override
    public boolean includeAll(byte[] pattern) {
        byte[] prefix = new Glob(pattern).prefix();
        String text = new String(pattern, StandardCharsets.ISO_8859_1);
        boolean isName = Arrays.equals(prefix, pattern);
        return patterns.stream()
                .anyMatch(own ->
                        own.text().equals(text) || own.allowsPrefix(prefix, 0) || (isName && own.matches(pattern)));
    }
}
