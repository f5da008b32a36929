package io.cairn.server.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ServerSession;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A server that takes part in a migration. After a connection has failed, the next command opens a new one. */
final class Participant implements Closeable {
    /** Sees each command that changes a server, so that tests can inject faults. */
    interface Observer {
        Observer NONE = event -> {};

        /** @param event {@code before} or {@code after}, the address, and the command */
        void at(String event) throws IOException;
    }

    private interface Request<T> {
        T on(ServerSession session) throws IOException;
    }

    private final ServerAddress address;
    private final Observer observer;
    private @Nullable ServerSession session;

    Participant(ServerAddress address, Observer observer) {
        this.address = address;
        this.observer = observer;
    }

    ServerAddress address() {
        return address;
    }

    /** Runs a command whose reply is a string or an integer. */
    String call(String... command) throws IOException {
        return request(open -> open.call(command));
    }

    /** Runs a command whose reply is an array. */
    List<Object> list(String... command) throws IOException {
        return request(open -> {
            open.send(command);
            return open.receiveAll();
        });
    }

    /** Runs a command that changes the server. */
    void change(String... command) throws IOException {
        String event = this + " " + String.join(" ", command);
        observer.at("before " + event);
        call(command);
        observer.at("after " + event);
    }

    void follow(Participant primary) throws IOException {
        change("REPLICAOF", primary.address.host(), Integer.toString(primary.address.port()));
    }

    InfoFields info(String section) throws IOException {
        return InfoFields.parse(call("INFO", section));
    }

    InfoFields state() throws IOException {
        return info("replication");
    }

    /** Whether this is a replica of the other server, which it may know under another host name. */
    boolean follows(Participant primary) throws IOException {
        InfoFields own = state();
        int port = primary.address.port();
        return own.follows(primary.address.host(), port)
                || (own.number("master_port") == port
                        && own.replicationId().equals(primary.state().replicationId()));
    }

    boolean isCairn() throws IOException {
        return info("server").has("cairn_version");
    }

    /** The value of a directive, or an empty string if the server does not have it. */
    String directive(String name) throws IOException {
        List<Object> reply = list("CONFIG", "GET", name);
        return reply.size() < 2 ? "" : text(reply.get(1));
    }

    /** The value of a numeric directive, or 0 if the server does not have it. */
    long number(String directive) throws IOException {
        String value = directive(directive);
        return value.matches("[0-9]{1,18}") ? Long.parseLong(value) : 0;
    }

    /** Writes the current role to the configuration file. Returns why the server cannot, or null. */
    @Nullable
    String saveRole() throws IOException {
        try {
            change("CONFIG", "REWRITE");
            return null;
        } catch (RefusedException e) {
            return e.error();
        }
    }

    /** Makes a replica restart as one. Returns why the server cannot, or null. */
    @Nullable
    String saveReplicaRole() throws IOException {
        if (!hasCommand("saverole")) {
            // A node of a group would keep the line after it has joined, and obey it once it has left.
            return info("cluster").isGroup() ? "it lacks SAVEROLE" : saveRole();
        }
        return saveRoleInDirectory();
    }

    /** Like {@link #saveRole}, for a demoted primary. Without a writable file, Cairn uses its data directory. */
    @Nullable
    String saveDemotion() throws IOException {
        String refusal = saveRole();
        return refusal != null && hasCommand("saverole") ? saveRoleInDirectory() : refusal;
    }

    private @Nullable String saveRoleInDirectory() throws IOException {
        try {
            change("SAVEROLE");
            return null;
        } catch (RefusedException e) {
            return e.error();
        }
    }

    /** Whether the server has a command under this name. */
    boolean hasCommand(String name) throws IOException {
        return list("COMMAND", "INFO", name).get(0) instanceof List<?> entry && !entry.isEmpty();
    }

    /** Decodes an element of a reply. An array becomes an empty string. */
    static String text(Object element) {
        return element instanceof byte[] bytes ? new String(bytes, UTF_8) : "";
    }

    private <T> T request(Request<T> request) throws IOException {
        if (session == null) {
            session = address.connect();
        }
        try {
            return request.on(session);
        } catch (RefusedException e) {
            throw e.from(toString());
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    @Override
    public void close() throws IOException {
        ServerSession open = session;
        session = null;
        if (open != null) {
            open.close();
        }
    }

    @Override
    public String toString() {
        return address.name();
    }
}
