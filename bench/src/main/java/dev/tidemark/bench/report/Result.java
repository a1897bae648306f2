package dev.tidemark.bench.report;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One run of a workload on one side of the comparison.
 *
 * @param figures the value of each round, by row title
 * @param failure why the workload did not finish, or null; its earlier figures are kept
 */
public record Result(
    String workload,
    String method,
    String side,
    Map<String, List<Double>> figures,
    List<String> notes,
    @Nullable String failure,
    double seconds) {}
