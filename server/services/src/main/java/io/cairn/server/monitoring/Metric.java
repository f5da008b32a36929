package io.cairn.server.monitoring;

/**
 * A figure as Prometheus knows it.
 *
 * <p><i>Immutable.</i>
 *
 * @param type gauge, counter or summary
 * @param field of INFO that it is read from, or {@code -}
 * @param divisor what the field is divided by
 */
public record Metric(String name, String type, String field, double divisor, String help) {}
