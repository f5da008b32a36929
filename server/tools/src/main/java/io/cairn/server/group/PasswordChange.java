package io.cairn.server.group;

import io.cairn.server.join.Address;
import io.cairn.server.join.NodeView;
import io.cairn.server.join.Rounds;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ToolException;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to change a password on all nodes of a group. Each step is saved on all nodes before the next one begins,
 * and can be repeated, so the nodes accept each other after a crash at any point:
 *
 * <ol>
 *   <li>Check all nodes, and save their files to learn whether they are writable.
 *   <li>Add the new password.
 *   <li>Make it the {@code masterauth} of the nodes that log in as this user.
 *   <li>Only when finishing, remove all other passwords.
 * </ol>
 */
final class PasswordChange implements Closeable {
    static final String BY_RESTARTS = "follow \"By restarts\" in docs/operate/group-procedures.md";

    private final GroupNodes nodes;
    private final String user;
    private final NewPassword password;
    private final Consumer<String> steps;
    private final List<MemberLogins> members = new ArrayList<>(); // the primary first
    private final Set<String> warnings = new LinkedHashSet<>();

    PasswordChange(GroupNodes nodes, String user, NewPassword password, Consumer<String> steps) {
        this.nodes = nodes;
        this.user = user;
        this.password = password;
        this.steps = steps;
    }

    /** Takes the steps, and returns a warning for each file that stays outdated. */
    Set<String> run(boolean finishes) throws IOException {
        connect();
        for (MemberLogins member : members) {
            if (finishes && !member.hashes().contains(password.hash())) {
                throw new ToolException(
                        member.address() + " does not accept the new password yet",
                        "check the password file, and run this command without --finish first");
            }
        }
        checkFiles();
        add();
        for (MemberLogins member : members) {
            if (member.usesMasterauth()) {
                member.set("masterauth", password.text());
                save(member);
            }
        }
        verifyLogins();
        if (finishes) {
            removeOthers();
            verifyLogins();
        }
        return warnings;
    }

    private void connect() throws IOException {
        GroupView group = nodes.survey();
        List<ListedNode> all = new ArrayList<>(group.primary().known());
        all.sort(Comparator.comparing(node -> !node.isMyself()));
        for (ListedNode listed : all) {
            NodeView node = group.find(listed.id());
            if (node == null) {
                throw new Rounds.Pending(listed.address()
                        + ", which is down and would miss the change; start it, or run cairn group remove");
            }
            MemberLogins member = new MemberLogins(node.address(), nodes.login(), user, steps);
            members.add(member);
            member.inspect();
        }
        if (isShared()) {
            group.requireStable();
        }
    }

    private boolean isShared() {
        return members.stream().allMatch(MemberLogins::sharesUser);
    }

    /** A replica waits for a shared change, which it stores in its data directory, unlike a change of its own. */
    private boolean receivesChanges(MemberLogins member) {
        return isShared() && !member.equals(members.get(0));
    }

    private void add() throws IOException {
        for (MemberLogins member : members) {
            if (!receivesChanges(member)) {
                member.change("ACL", "SETUSER", user, "#" + password.hash());
            }
            requireReceived(member, member.hashes().contains(password.hash()));
            save(member);
        }
    }

    private void removeOthers() throws IOException {
        for (MemberLogins member : members) {
            if (receivesChanges(member)) {
                requireReceived(member, member.hashes().equals(List.of(password.hash())));
            }
            if (member.usesRequirepass()) {
                member.set("requirepass", password.text()); // also on a replica, which has received only the hash
            } else if (!receivesChanges(member)) {
                member.change("ACL", "SETUSER", user, "resetpass", "#" + password.hash());
            }
            save(member);
        }
    }

    private static void requireReceived(MemberLogins member, boolean hasChange) throws Rounds.Pending {
        if (!hasChange) {
            throw new Rounds.Pending(member.address() + " to receive the change; cairn status shows its problems");
        }
    }

    /**
     * Saves the files before any change. The ACL files come last, because a saved {@code default} overrides the
     * {@code requirepass} that the operator edits if a configuration file is read-only.
     */
    private void checkFiles() throws IOException {
        for (MemberLogins member : members) {
            String error = member.saveConfiguration();
            checkSaved(member, error);
            if (error == null && member.overridesIncludes()) {
                warnings.add(
                        "CONFIG REWRITE has saved the passwords of " + member.address()
                                + " in its main configuration file, so later edits of the passwords in included files may have no effect");
            }
        }
        for (MemberLogins member : members) {
            checkSaved(member, member.saveAclFile());
        }
    }

    private void save(MemberLogins member) throws IOException {
        checkSaved(member, member.saveAclFile());
        checkSaved(member, member.saveConfiguration());
    }

    private void checkSaved(MemberLogins member, @Nullable String error) throws ToolException {
        if (error != null) {
            String problem = member.address() + " cannot save the password (" + error + ")";
            if (!isShared()) {
                throw new ToolException(
                        problem + ", so a restart would undo the change",
                        "make the file and its directory writable, or " + BY_RESTARTS);
            }
            warnings.add(
                    problem + "; the shared password overrides that file, but update it for the case of a lost volume");
        }
    }

    /** Tries the new password on each node, and the logins of all other nodes. */
    private void verifyLogins() throws IOException {
        for (MemberLogins member : members) {
            if (member.isEnabled()) {
                verify(member, user, password.text(), "the new password");
            }
            for (MemberLogins other : members) {
                if (!other.equals(member)) {
                    verify(
                            member,
                            other.directive("masteruser"),
                            other.directive("masterauth"),
                            "the masterauth of " + other.address());
                }
            }
        }
    }

    private void verify(MemberLogins member, String name, String secret, String what) throws IOException {
        Address address = member.address();
        try {
            nodes.login()
                    .connectAs(address.host(), address.port(), name, secret)
                    .close();
        } catch (IOException e) {
            if (RefusedException.isLoginRefusal(e)) {
                throw new ToolException(address + " refuses " + what, "correct that login, and repeat this command", e);
            }
            throw e;
        }
    }

    @Override
    public void close() throws IOException {
        for (MemberLogins member : members) {
            member.close();
        }
    }
}
