/**
 * The RESP2 and RESP3 encoding of replies. {@link io.cairn.server.resp.ReplyEncoder} writes them into a
 * {@link io.cairn.server.resp.ReplyBuffer}. Requests are parsed by {@link io.cairn.engine.resp.RequestDecoder}.
 */
@NullMarked
package io.cairn.server.resp;

import org.jspecify.annotations.NullMarked;
