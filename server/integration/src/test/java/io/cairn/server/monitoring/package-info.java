/**
 * Tests of what the server tells by HTTP, with the programs that read it: Prometheus, its exporter of Redis to compare with, a browser.
 */
@NullMarked
package io.cairn.server.monitoring;

import org.jspecify.annotations.NullMarked;
