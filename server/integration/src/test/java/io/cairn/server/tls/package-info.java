/** TLS, alone and between real clients and servers, with certificates that {@link io.cairn.testing.tls.TestAuthority} makes. */
@NullMarked
package io.cairn.server.tls;

import org.jspecify.annotations.NullMarked;
