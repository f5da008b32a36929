/**
 * The notifications of a commit: keyspace events and pub/sub messages, and key changes for WATCH, client-side caching
 * and blocked clients.
 */
@NullMarked
package io.cairn.engine.keyspace.event;

import org.jspecify.annotations.NullMarked;
