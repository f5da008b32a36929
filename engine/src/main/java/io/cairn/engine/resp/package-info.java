/**
 * RESP requests as clients send them, the WAL stores them and replicas receive them.
 * {@link io.cairn.engine.resp.RequestDecoder} decodes all three, and
 * {@link io.cairn.engine.resp.RequestEncoder} encodes them.
 *
 * <p>This package depends on nothing else in the engine, and every module above may use it.
 */
@NullMarked
package io.cairn.engine.resp;

import org.jspecify.annotations.NullMarked;
