/**
 * Replies of RESP2 and RESP3 as bytes: {@link io.cairn.server.resp.ReplyEncoder} writes them, into a {@link
 * io.cairn.server.resp.ReplyBuffer}. Requests are read by {@link io.cairn.engine.resp.RequestDecoder}.
 */
@NullMarked
package io.cairn.server.resp;

import org.jspecify.annotations.NullMarked;
