/** Tests of the cluster bus wire format, some using messages captured from Redis and Valkey. */
@NullMarked
package io.cairn.server.cluster.bus;

import org.jspecify.annotations.NullMarked;
