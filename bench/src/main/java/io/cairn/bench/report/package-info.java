/**
 * Benchmark output. {@link io.cairn.bench.report.Report} collects tables and charts, prints the tables, and writes a
 * self-contained HTML file. {@link io.cairn.bench.report.ProgressOutput} shows progress during the run.
 */
@NullMarked
package io.cairn.bench.report;

import org.jspecify.annotations.NullMarked;
