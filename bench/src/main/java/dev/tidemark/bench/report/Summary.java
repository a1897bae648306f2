package dev.tidemark.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;

/** The table of ratios between rows, sides and workloads. It omits what was not measured. */
final class Summary {
  private static final String OURS = "Tidemark";
  private static final String KAFKA = "Kafka";

  private final Report report;
  private final List<String> rows = new ArrayList<>();

  private Summary(Report report) {
    this.report = report;
  }

  /** Returns the empty string if the report has none of the figures. */
  static String markdown(Report report) {
    Summary summary = new Summary(report);
    summary.addSyncs();
    summary.addCpu();
    summary.addRecovery();
    return summary.rows.isEmpty()
        ? ""
        : "\n## Summary\n\nRatios are those of medians.\n\n| Figure | Tidemark |\n|---|--:|\n"
            + String.join("", summary.rows);
  }

  private void addSyncs() {
    for (int partitions : Rows.SYNCED_PARTITIONS) {
      addRatio(
          "Synced against unsynced rate, " + Samples.format(partitions) + " partitions",
          rate(OURS, partitions, true),
          rate(OURS, partitions, false));
    }
    int few = Rows.SYNCED_PARTITIONS.get(0);
    addRatio(
        "Synced against unsynced p99, " + few + " partitions",
        report.median("synced", OURS, Rows.latency(Rows.topic(few, true), 99)),
        report.median("synced", OURS, Rows.latency(Rows.topic(few, false), 99)));
    for (int partitions : Rows.SYNCED_PARTITIONS) {
      for (boolean syncs : List.of(true, false)) {
        addRatio(
            "Synced rate against %s Kafka, %s partitions"
                .formatted(Rows.syncing(syncs), Samples.format(partitions)),
            rate(OURS, partitions, true),
            rate(KAFKA, partitions, syncs));
      }
    }
  }

  private OptionalDouble rate(String side, int partitions, boolean syncs) {
    return report.median("synced", side, Rows.rate(Rows.topic(partitions, syncs)));
  }

  private void addCpu() {
    addAgainstKafka("CPU at 500 records/s", "latency", Rows.PACED_CPU);
    addAgainstKafka("CPU for consuming", "consume", Rows.cpu(Rows.CONSUMING));
    addAgainstKafka("CPU for batched writes", "relay", Rows.cpu(Rows.BATCHED));
    addAgainstRelay("CPU for batched writes", Rows.cpu(Rows.BATCHED), Rows.cpu(Rows.RELAY));
    addAgainstRelay("Rate of batched writes", Rows.rate(Rows.BATCHED), Rows.rate(Rows.RELAY));
  }

  private void addAgainstKafka(String title, String workload, String row) {
    addRatio(
        title + ", against Kafka",
        report.median(workload, OURS, row),
        report.median(workload, KAFKA, row));
  }

  private void addAgainstRelay(String title, String row, String relayRow) {
    addRatio(
        title + ", against the relay",
        report.median("relay", OURS, row),
        report.median("relay", OURS, relayRow));
  }

  private void addRecovery() {
    report
        .median("partitions", OURS, Rows.MANY_PARTITIONS_FAILOVER)
        .ifPresent(value -> add("Failover with many partitions", Samples.format(value) + " s"));
    report
        .median("outage", OURS, Rows.OUTAGE_DIFFERENCE)
        .ifPresent(value ->
            add("Restart after an outage, synced minus unsynced", Samples.format(value) + " s"));
  }

  private void addRatio(String title, OptionalDouble value, OptionalDouble base) {
    if (value.isPresent() && base.isPresent()) {
      double ratio = value.getAsDouble() / base.getAsDouble();
      add(title, Double.isFinite(ratio) ? Samples.format(ratio) + " x" : "the divisor is 0");
    }
  }

  private void add(String title, String value) {
    rows.add("| " + title + " | " + value + " |\n");
  }
}
