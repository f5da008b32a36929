package io.cairn.server.monitoring;

/**
 * The declaration of a Prometheus metric.
 *
 * <p><i>Immutable.</i>
 *
 * @param type the Prometheus type, such as gauge or counter
 * @param field the INFO field that it is read from, or {@code -} if it is computed
 * @param divisor the number by which the field is divided
 */
public record Metric(String name, String type, String field, double divisor, String help) {}
