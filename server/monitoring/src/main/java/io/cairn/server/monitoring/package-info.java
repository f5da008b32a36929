/**
 * The HTTP endpoints for monitoring: Prometheus metrics, liveness and readiness probes, and a status page. All values
 * come from INFO fields and the server's counters. {@link io.cairn.server.monitoring.MonitoringPort} is the listener.
 */
@NullMarked
package io.cairn.server.monitoring;

import org.jspecify.annotations.NullMarked;
