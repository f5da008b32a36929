package io.cairn.server.status;

/**
 * A problem of a node.
 *
 * @param code one of the codes in docs/reference/info.md, or {@code unreachable}
 */
record Problem(HealthLevel severity, String code, String description, String remedy) {}
