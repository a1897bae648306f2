package dev.tidemark.bench.report;

import java.util.List;
import java.util.Locale;

/** The titles of rows that workloads record, and that the summary or the plot reads. */
public final class Rows {
  /** The topic sizes of the {@code synced} workload. Latency is measured at the first. */
  public static final List<Integer> SYNCED_PARTITIONS = List.of(100, 1_000);

  public static final String BATCHED = "Batched";
  public static final String RELAY = "Relay";
  public static final String CONSUMING = "Consuming";
  public static final String PACED_CPU = "CPU without JIT compilers, µs/record";
  public static final String MANY_PARTITIONS_FAILOVER =
      "Kill until its partitions acknowledge writes, s";
  public static final String OUTAGE_DIFFERENCE = "Synced minus unsynced, s";

  public static final String SUSTAINED = "sustained";
  public static final String HOLD = "hold";
  public static final String HIGHEST_RATE = "Highest load with p99 under 50 ms, MB/s";
  public static final String HELD_RATE = "Load, MB/s";
  public static final String HELD_MINUTES = "Duration, minutes";
  public static final String WINDOW_P99 = "p99 of each sixtieth of the run, ms";

  /** In MB/s. */
  public static final List<Integer> OFFERED_RATES =
      List.of(2, 5, 10, 20, 30, 40, 60, 80, 120, 160, 240, 320, 480, 640, 960);

  private Rows() {}

  public static String stepLatency(int rate, int percentile) {
    return rate + " MB/s, p" + percentile + ", ms";
  }

  /** Returns the name of a load of the {@code synced} workload. */
  public static String topic(int partitions, boolean syncs) {
    return String.format(Locale.ROOT, "%,d partitions, %s", partitions, syncing(syncs));
  }

  public static String syncing(boolean syncs) {
    return syncs ? "synced" : "unsynced";
  }

  public static String rate(String load) {
    return load + ", records/s";
  }

  public static String cpu(String load) {
    return load + ", CPU µs/record";
  }

  public static String latency(String load, int percentile) {
    return load + ", paced p" + percentile + ", ms";
  }
}
