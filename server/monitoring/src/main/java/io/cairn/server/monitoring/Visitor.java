package io.cairn.server.monitoring;

/**
 * The sender of an HTTP request.
 *
 * <p><i>Immutable.</i>
 *
 * @param authorization the request's Authorization header; empty if there is none
 * @param address the remote address as {@code ip:port}; likewise {@code localAddress}
 */
record Visitor(String authorization, String address, String localAddress) {}
