/**
 * The contents and the formats of {@code cairn rdb report}. {@link io.cairn.server.rdb.report.Survey} receives the keys of
 * any source and produces a {@link io.cairn.server.rdb.report.Report}, which is printed as text, JSON or HTML.
 */
@NullMarked
package io.cairn.server.rdb.report;

import org.jspecify.annotations.NullMarked;
