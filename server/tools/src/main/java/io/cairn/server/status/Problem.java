package io.cairn.server.status;

/**
 * A problem of a node.
 *
 * @param code one of the codes in docs/operate/monitoring.md, or {@code unreachable}
 */
record Problem(HealthLevel severity, String code, String description, String remedy) {}
