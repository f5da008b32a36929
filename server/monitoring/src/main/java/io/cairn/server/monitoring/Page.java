package io.cairn.server.monitoring;

import java.nio.charset.StandardCharsets;

/**
 * An HTTP response.
 *
 * <p><i>Immutable.</i>
 *
 * @param status the HTTP status code
 * @param type the content type
 */
record Page(int status, String type, byte[] content) {
    static final String TEXT = "text/plain; charset=utf-8";

    static final String HTML = "text/html; charset=utf-8";

    static Page text(int status, String text) {
        return new Page(status, TEXT, (text + "\n").getBytes(StandardCharsets.UTF_8));
    }

    static Page of(String type, String content) {
        return new Page(200, type, content.getBytes(StandardCharsets.UTF_8));
    }
}
