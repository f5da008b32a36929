/**
 * TLS: reads keys and certificates, validates peers with the rules of OpenSSL, chooses a provider, and runs handshakes
 * in both directions.
 *
 * <p>{@link io.cairn.server.tls.Tls} is the central type. The owners of sockets obtain their handlers from it; nothing
 * here depends on commands.
 */
@NullMarked
package io.cairn.server.tls;

import org.jspecify.annotations.NullMarked;
