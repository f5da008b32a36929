/**
 * Tests of the HTTP monitoring endpoints with the programs that read them: Prometheus, its Redis exporter for
 * comparison, and a browser.
 */
@NullMarked
package io.cairn.server.monitoring;

import org.jspecify.annotations.NullMarked;
