package io.cairn.server.group;

import io.cairn.server.acl.Users;
import io.cairn.server.join.Address;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerSession;
import io.cairn.server.tool.ToolException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One user on one node of a group, and the directives that decide where its passwords are stored. All commands use one
 * connection, so a restart cannot discard a change unnoticed before it is saved.
 */
final class MemberLogins implements Closeable {
    private final Address address;
    private final String user;
    private final ServerSession session;
    private final Consumer<String> steps;
    private final Map<String, String> directives = new HashMap<>();
    private boolean hasIncludedPasswords;

    /** @param steps receives the address and the name of each command that has changed the node */
    MemberLogins(Address address, LoginOptions login, String user, Consumer<String> steps) throws IOException {
        this.address = address;
        this.user = user;
        this.steps = steps;
        session = login.connect(address.host(), address.port());
    }

    /** Reads the directives, and fails if the password cannot be changed on this node. */
    void inspect() throws IOException {
        try {
            String source = session.call("GROUP", "PASSWORD-SOURCE", user);
            hasIncludedPasswords = source.equals("includes");
            if (source.equals("arguments")) {
                throw new ToolException(
                        address + " takes this password from its arguments, where a change cannot be saved",
                        "with the Helm chart, follow \"Rotate the password\" in docs/operate/kubernetes.md, and otherwise "
                                + PasswordChange.BY_RESTARTS);
            }
            directives.putAll(Address.pairs(
                    session,
                    "CONFIG",
                    "GET",
                    "requirepass*",
                    "masteruser",
                    "masterauth",
                    "aclfile",
                    "group-share-settings"));
        } catch (RefusedException e) {
            if (e.error().contains("unknown subcommand")) {
                throw new ToolException(address + " runs an earlier release", "upgrade all nodes first", e);
            }
            throw e.from(address.toString());
        }
        if (rules().contains("nopass")) {
            throw new ToolException(
                    "the user needs no password on " + address + ", so adding one would lock out its clients",
                    "set its first password as in \"By hand\" in docs/operate/group-procedures.md");
        }
    }

    Address address() {
        return address;
    }

    /** The value of a directive, or an empty string. */
    String directive(String name) {
        return directives.getOrDefault(name, "");
    }

    boolean isReplicationUser() {
        return user.equals(directive("masteruser").isEmpty() ? Users.DEFAULT : directive("masteruser"));
    }

    boolean usesMasterauth() {
        return isReplicationUser() && !directive("masterauth").isEmpty();
    }

    boolean usesRequirepass() {
        return user.equals(Users.DEFAULT)
                && !(directive("requirepass").isEmpty()
                        && directive("requirepass-hashes").isEmpty());
    }

    boolean sharesUser() {
        return directive("group-share-settings").equals("yes") && !isReplicationUser();
    }

    boolean isEnabled() throws IOException {
        return rules().contains("on");
    }

    List<String> hashes() throws IOException {
        return rules().stream()
                .filter(rule -> rule.startsWith("#"))
                .map(rule -> rule.substring(1))
                .toList();
    }

    private List<String> rules() throws IOException {
        String start = "user " + user + " ";
        session.send("ACL", "LIST");
        for (Object element : session.receiveAll()) {
            String line = new String((byte[]) element, StandardCharsets.UTF_8);
            if (line.startsWith(start) && !user.contains(" ")) {
                return List.of(line.substring(start.length()).split(" ", -1));
            }
        }
        // The name is left out, because the password may have been given in its place.
        throw new ToolException(address + " has no user of that name", "check it with ACL USERS");
    }

    void set(String directive, String value) throws IOException {
        change("CONFIG", "SET", directive, value);
        directives.put(directive, value);
    }

    void change(String... command) throws IOException {
        try {
            session.call(command);
        } catch (RefusedException e) {
            throw e.from(address.toString());
        }
        steps.accept(address + " " + command[0] + " " + command[1]);
    }

    /** Writes the ACL file, if there is one. Returns the error if it cannot be written. */
    @Nullable
    String saveAclFile() throws IOException {
        return directive("aclfile").isEmpty() ? null : save("ACL", "SAVE");
    }

    /** Writes the configuration file, if it holds the user's passwords. Returns the error if it cannot be written. */
    @Nullable
    String saveConfiguration() throws IOException {
        return usesConfiguration() ? save("CONFIG", "REWRITE") : null;
    }

    /** Whether {@link #saveConfiguration} overrides passwords of included files. */
    boolean overridesIncludes() {
        return hasIncludedPasswords && usesConfiguration();
    }

    private boolean usesConfiguration() {
        return directive("aclfile").isEmpty() || usesMasterauth() || usesRequirepass();
    }

    private @Nullable String save(String... command) throws IOException {
        try {
            change(command);
            return null;
        } catch (RefusedException e) {
            if (!e.error().startsWith("ERR")) {
                throw e;
            }
            return e.error();
        }
    }

    @Override
    public void close() throws IOException {
        session.close();
    }
}
