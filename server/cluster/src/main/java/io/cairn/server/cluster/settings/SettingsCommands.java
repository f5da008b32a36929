package io.cairn.server.cluster.settings;

import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.session.AuditLog;
import io.cairn.server.session.Session;
import io.cairn.server.settings.Setting;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The handlers of GROUP SETTINGS, GROUP SOURCES and GROUP RESET-SETTINGS, and the seeding of a new group.
 *
 * <p><i>Thread-safe.</i>
 *
 * @param sharing null if the node has no shared settings
 */
public record SettingsCommands(
        Configuration configuration, @Nullable SettingsOwner sharing) {
    /** Lists the kind, name and value of each shared setting. The rules of users are left to ACL LIST. */
    public Reply list() {
        SharedSettings settings = enabled().settings();
        return Reply.array(settings.changed().stream()
                .map(setting -> describe(setting, settings.document().value(setting)))
                .toList());
    }

    /** Lists the kind and name of each shared setting that differs in this node's files, how, and the command that saves it. */
    public Reply sources() {
        return Reply.array(enabled().differences().stream()
                .map(each -> Stream.of(
                        each.setting().kind().code(),
                        each.setting().name(),
                        each.kind().code(),
                        each.saveCommand()))
                .map(fields -> Reply.array(fields.map(Reply::bulk).toList()))
                .toList());
    }

    private static Reply describe(Setting setting, @Nullable String value) {
        String shown = value == null ? "deleted" : setting.kind() == Setting.Kind.USER ? "defined" : value;
        return Reply.array(List.of(Reply.bulk(setting.kind().code()), Reply.bulk(setting.name()), Reply.bulk(shown)));
    }

    /** Gives one setting or all the values in this node's files, and returns how many have changed. */
    public Reply reset(Call call) {
        SettingsOwner shared = enabled();
        Predicate<Setting> selected = selection(call);
        Session session = Session.of(call);
        session.changesUsers(true);
        try {
            IntConsumer audit = changed ->
                    AuditLog.record(session, "GROUP RESET-SETTINGS " + selectionText(call) + " changed=" + changed);
            return Reply.integer(session.transaction().once(call.args(), () -> shared.reset(session, selected, audit)));
        } finally {
            session.changesUsers(false);
        }
    }

    /** Runs GROUP CREATE. */
    public void createGroup(Runnable work) {
        enabled().createGroup(work);
    }

    private static String selectionText(Call call) {
        return call.count() == 3 ? "ALL" : (call.is(2, "user") ? "target=" : "directive=") + AuditLog.text(call.arg(3));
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

    private SettingsOwner enabled() {
        if (sharing == null) {
            throw new CommandException("ERR This instance has no shared settings");
        }
        return sharing;
    }
}
