/**
 * Certificates and private keys for tests, created in the JVM or with {@code openssl}.
 */
@NullMarked
package io.cairn.testing.tls;

import org.jspecify.annotations.NullMarked;
