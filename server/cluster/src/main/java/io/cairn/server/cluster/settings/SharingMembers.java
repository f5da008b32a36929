package io.cairn.server.cluster.settings;

/**
 * What {@link SettingsReplication} knows about the nodes of its group. No method blocks.
 *
 * <p><i>Thread-safe.</i>
 */
public interface SharingMembers {
    /** Whether this node has its place in a group. */
    boolean hasJoined();

    /** Whether the node with this ID is known. */
    boolean includes(String node);

    /** Whether all nodes have announced that they share settings. */
    boolean allShare();

    /** Whether all nodes have announced the same users. */
    boolean haveEqualUsers();

    /** Whether all nodes have announced the same directives. */
    boolean haveEqualDirectives();

    /** Whether all nodes have announced a release that accepts settings of the maximum length. */
    boolean acceptLargeSettings();
}
