/**
 * What the server tells by HTTP to those that watch it: figures for Prometheus, whether the server lives and is ready, and a status page.
 * All of it is read from INFO's fields and from counters; {@link io.cairn.server.monitoring.MonitoringPort} is the port.
 */
@NullMarked
package io.cairn.server.monitoring;

import org.jspecify.annotations.NullMarked;
