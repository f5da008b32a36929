package io.cairn.server.command.admin;

import static io.cairn.server.command.Flag.ADMIN;
import static io.cairn.server.command.Flag.LOADING;
import static io.cairn.server.command.Flag.NOSCRIPT;
import static io.cairn.server.command.Flag.OFF_LOOP;
import static io.cairn.server.command.Flag.STALE;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Glob;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.Reply;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.session.AuditLog;
import io.cairn.server.session.Session;
import io.cairn.server.settings.Setting;
import io.cairn.server.settings.SettingChanges;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * CONFIG: reads, changes and rewrites the configuration.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ConfigCommands {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigCommands.class);

    private final Configuration configuration;
    private final SettingChanges settings;
    private final Predicate<Session> mayProtected;
    private final Consumer<CommandBatch> resetStatistics;

    /**
     * Creates the command; CONFIG RESETSTAT calls {@code resetStatistics}.
     *
     * @param mayProtected whether a client may change what {@code enable-protected-configs} protects
     */
    public ConfigCommands(
            Configuration configuration,
            SettingChanges settings,
            Predicate<Session> mayProtected,
            Consumer<CommandBatch> resetStatistics) {
        this.settings = settings;
        this.mayProtected = mayProtected;
        this.configuration = configuration;
        this.resetStatistics = resetStatistics;
    }

    /** The command definition. */
    public List<Command> commands() {
        return List.of(Command.container("config")
                .group("server")
                .sub(sub("get", -3, this::get))
                .sub(sub("set", -4, this::set)
                        .flags(OFF_LOOP) // may bind sockets or sync the WAL
                        .secrets(this::secretValues))
                .sub(sub("rewrite", 2, this::rewrite).flags(OFF_LOOP))
                .sub(sub("resetstat", 2, this::reset))
                .sub(Help.of(
                        "config",
                        "server",
                        "GET <pattern> [<pattern> ...]",
                        "    Return directives that match and their values.",
                        "SET <directive> <value> [<directive> <value> ...]",
                        "    Set the directives atomically.",
                        "RESETSTAT",
                        "    Reset the statistics that INFO reports.",
                        "REWRITE",
                        "    Write the configuration back to its file."))
                .build());
    }

    private static Command.Builder sub(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler)
                .flags(ADMIN, NOSCRIPT, LOADING, STALE)
                .group("server");
    }

    private Reply get(Call call) {
        Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        for (int i = 2; i < call.count(); i++) {
            if (configuration.find(call.text(i)) != null) {
                names.add(call.text(i)); // an exact name is returned as the client spelled it
            }
            Glob pattern = new Glob(call.arg(i));
            for (String name : configuration.names()) {
                if (pattern.matchesIgnoringCase(name.getBytes(StandardCharsets.US_ASCII))) {
                    names.add(name);
                }
            }
        }
        List<Reply> pairs = new ArrayList<>();
        for (String name : names) {
            Directive directive = configuration.find(name);
            if (directive != null) {
                pairs.add(Reply.bulk(name));
                pairs.add(Reply.bulk(configuration.shown(directive)));
            }
        }
        return new Reply.Pairs(pairs);
    }

    /**
     * Marks the values of secret directives, and of unknown ones, because a misspelled name may carry a real password.
     */
    private void secretValues(byte[][] args, IntConsumer secret) {
        for (int i = 3; i < args.length; i += 2) {
            Directive directive = configuration.find(new String(args[i - 1], StandardCharsets.UTF_8));
            if (directive == null || directive.secret()) {
                secret.accept(i);
            }
        }
    }

    private Reply set(Call call) {
        if (call.count() % 2 != 0) {
            throw CommandException.syntax();
        }
        List<Configuration.Change> changes = new ArrayList<>();
        for (int i = 2; i < call.count(); i += 2) {
            if (Directives.DBFILENAME.equals(configuration.find(call.text(i)))
                    && !mayProtected.test(Session.of(call))) {
                throw new CommandException("ERR CONFIG SET failed (possibly related to argument '" + call.text(i)
                        + "') - can't set protected config");
            }
            changes.add(new Configuration.Change(call.text(i), call.text(i + 1)));
        }
        List<Setting> named = changes.stream()
                .flatMap(change -> Stream.ofNullable(configuration.find(change.name())))
                .map(directive -> Setting.directive(directive.name()))
                .toList();
        changes.stream()
                .filter(change -> Directives.REQUIREPASS.equals(configuration.find(change.name())))
                .forEach(change -> settings.checkPassword(change.value()));
        try {
            settings.change(Session.of(call), named, () -> {
                configuration.set(changes).forEach(LOG::warn);
                changes.forEach(change -> audit(Session.of(call), change));
            });
        } catch (ConfigException e) {
            throw new CommandException("ERR " + e.getMessage());
        }
        return Reply.OK;
    }

    /** Free text is left out like a secret, because a command or a URL can contain credentials. */
    private void audit(Session session, Configuration.Change change) {
        Directive directive = Objects.requireNonNull(configuration.find(change.name()));
        boolean isShown = !directive.secret() && directive.kind() != Directive.Kind.TEXT;
        AuditLog.record(
                session,
                "CONFIG SET directive=" + directive.name()
                        + (isShown ? " value=" + AuditLog.text(change.value()) : ""));
    }

    private Reply rewrite(Call call) {
        boolean savesUsers = configuration.text(Directives.ACLFILE).isEmpty();
        try {
            settings.save(Session.of(call), savesUsers, () -> ConfigFile.rewrite(configuration));
        } catch (ConfigException e) {
            throw new CommandException("ERR " + e.getMessage());
        }
        LOG.info("configuration rewritten file={}", configuration.file());
        return Reply.OK;
    }

    private Reply reset(Call call) {
        resetStatistics.accept(call.batch());
        return Reply.OK;
    }
}
