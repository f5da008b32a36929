package io.cairn.server.keytransfer;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.KeySpec.Access;
import io.cairn.server.command.Reply;
import io.cairn.server.command.Secrets;
import io.cairn.server.peers.SourceAddress;
import io.cairn.server.session.Session;
import io.cairn.server.tls.Tls;
import java.util.List;
import java.util.Map;

/**
 * The MIGRATE command.
 *
 * <p>It lives as long as the server, which closes it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class MigrateCommand implements AutoCloseable {
    private static final long GRACE_MILLIS = 100;
    private static final KeySpec.Options OPTIONS = new KeySpec.Options(6, Map.of("auth", 1, "auth2", 2));

    private final EngineContext context;
    private final MigrateTargets targets;

    /** Creates the command. Its connections originate from {@code source} and use TLS if the cluster bus does. */
    public MigrateCommand(EngineContext context, SourceAddress source, Tls tls) {
        this.context = context;
        this.targets = new MigrateTargets(source, tls);
    }

    /** Returns the command declarations. */
    public List<Command> commands() {
        return List.of(
                Command.of("migrate", -6, this::migrate)
                        .flags(Flag.WRITE, Flag.MOVABLEKEYS, Flag.OFF_LOOP, Flag.REMOTE)
                        .keys(
                                KeySpec.one(3, Access.RW, Access.ACCESS, Access.DELETE),
                                KeySpec.rest(
                                        "KEYS",
                                        -2,
                                        OPTIONS,
                                        Access.RW,
                                        Access.ACCESS,
                                        Access.DELETE,
                                        Access.INCOMPLETE))
                        .logs("DEL key [key ...]")
                        .secrets(Secrets.after("auth", 1).and(Secrets.after("auth2", 2)))
                        .categories("dangerous")
                        .build(),
                RenameAsking.command());
    }

    /** Returns the number of cached connections to targets. */
    public int idleConnections() {
        return targets.count();
    }

    private Reply migrate(Call call) {
        MigrateRequest request = MigrateRequest.parse(call);
        Session session = Session.of(call);
        Reply reply = new KeyMigration(context, targets, call, request, !session.mayWait()).run();
        session.wire().after(MigrateTargets.KEPT_MILLIS + GRACE_MILLIS, targets::expire);
        return reply;
    }

    @Override
    public void close() {
        targets.close();
    }
}
