package io.cairn.server.command.connection;

import io.cairn.server.acl.User;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Formats a user for ACL GETUSER. */
final class UserDescription {
    private UserDescription() {}

    static List<Reply> of(User user) {
        List<Reply> pairs = new ArrayList<>();
        pairs.add(Reply.bulk("flags"));
        pairs.add(new Reply.Members(user.flags().stream().map(Reply::bulk).toList()));
        pairs.add(Reply.bulk("passwords"));
        pairs.add(Reply.array(user.hashes().stream().map(Reply::bulk).toList()));
        pairs.addAll(rules(user.rules().get(0)));
        pairs.add(Reply.bulk("selectors"));
        pairs.add(Reply.array(user.rules().stream()
                .skip(1)
                .map(rules -> new Reply.Pairs(rules(rules)))
                .toList()));
        return pairs;
    }

    private static List<Reply> rules(User.Rules rules) {
        return List.of(
                Reply.bulk("commands"),
                Reply.bulk(rules.commands().getBytes(StandardCharsets.ISO_8859_1)),
                Reply.bulk("keys"),
                Reply.bulk(rules.keys().getBytes(StandardCharsets.ISO_8859_1)),
                Reply.bulk("channels"),
                Reply.bulk(rules.channels().getBytes(StandardCharsets.ISO_8859_1)));
    }
}
