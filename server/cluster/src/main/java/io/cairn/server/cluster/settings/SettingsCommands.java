package io.cairn.server.cluster.settings;

import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.session.Session;
import io.cairn.server.settings.Setting;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The handlers of GROUP SETTINGS and GROUP RESET-SETTINGS.
 *
 * <p><i>Thread-safe.</i>
 *
 * @param sharing null without {@code group-share-settings}
 */
public record SettingsCommands(
        Configuration configuration, @Nullable SettingsReplication sharing) {
    /** Lists the kind, name and value of each shared setting. The rules of users are left to ACL LIST. */
    public Reply list() {
        return Reply.array(enabled().settings.document().entries().entrySet().stream()
                .map(entry -> describe(entry.getKey(), entry.getValue().value()))
                .toList());
    }

    private static Reply describe(Setting setting, @Nullable String value) {
        String shown = value == null ? "deleted" : setting.kind() == Setting.Kind.USER ? "defined" : value;
        return Reply.array(List.of(Reply.bulk(setting.kind().code()), Reply.bulk(setting.name()), Reply.bulk(shown)));
    }

    /** Stops sharing one setting or all, and returns their number. */
    public Reply reset(Call call) {
        SettingsReplication shared = enabled();
        Predicate<Setting> selected = selection(call);
        Session session = Session.of(call);
        session.changesUsers(true);
        try {
            return Reply.integer(session.transaction().once(call.args(), () -> shared.reset(session, selected)));
        } finally {
            session.changesUsers(false);
        }
    }

    private Predicate<Setting> selection(Call call) {
        if (call.count() == 3 && call.is(2, "all")) {
            return setting -> true;
        }
        if (call.count() == 4 && call.is(2, "user")) {
            return Setting.user(call.text(3))::equals;
        }
        if (call.count() == 4 && call.is(2, "directive")) {
            Directive known = configuration.find(call.text(3));
            return Setting.directive(known == null ? call.text(3) : known.name())::equals;
        }
        throw CommandException.syntax();
    }

    private SettingsReplication enabled() {
        if (sharing == null) {
            throw new CommandException("ERR This instance has group-share-settings disabled");
        }
        return sharing;
    }
}
