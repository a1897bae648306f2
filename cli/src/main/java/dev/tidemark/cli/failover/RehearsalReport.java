package dev.tidemark.cli.failover;

import java.util.BitSet;
import java.util.List;

/**
 * The results of a rehearsal. The component names are JSON fields.
 *
 * @param kind {@code planned-move} if the leader handed over its whole log, else {@code crash}
 * @param electedAtMs when the new leader was observed, counted from the start of the timelines
 * @param bucketMs the time between the entries of a timeline; each entry is a running total of
 *     records
 */
public record RehearsalReport(
    String kind,
    String topic,
    int from,
    int to,
    int recordsPerSecond,
    long electedAtMs,
    int bucketMs,
    List<Result> results,
    String endedAt,
    String bootstrapServers,
    RehearsalVerdict verdict) {
  /**
   * The result for one acks value.
   *
   * @param failed writes that ended in an error
   * @param lost acknowledged records that are not in the log
   * @param writerGapMs the longest time between two acknowledgments
   * @param readerGapMs the longest time between two records read
   */
  public record Result(
      String acks,
      int acknowledged,
      int failed,
      int lost,
      int duplicates,
      long writerGapMs,
      long readerGapMs,
      List<Integer> writeTimeline,
      List<Integer> readTimeline) {
    /** The headings of {@link #cells}. */
    public static final List<String> COLUMNS =
        List.of(
            "ACKS",
            "WRITER-GAP-MS",
            "READER-GAP-MS",
            "ACKNOWLEDGED",
            "LOST",
            "DUPLICATES",
            "FAILED");

    static Result of(
        String acks, int sent, Arrivals acknowledged, Arrivals read, long fromMs, long toMs) {
      BitSet lost = acknowledged.sequences();
      int count = lost.cardinality();
      lost.andNot(read.sequences());
      return new Result(
          acks,
          count,
          sent - count,
          lost.cardinality(),
          read.duplicates(),
          acknowledged.longestGapMs(),
          read.longestGapMs(),
          acknowledged.timeline(fromMs, toMs),
          read.timeline(fromMs, toMs));
    }

    /** Returns a table row. */
    public List<Object> cells() {
      return List.of(acks, writerGapMs, readerGapMs, acknowledged, lost, duplicates, failed);
    }
  }

  /** Says which kind of failover the figures describe. */
  public String summary() {
    return kind.equals("crash")
        ? "Measured a crash: broker %d stopped leading without a complete handover, and broker %d took over."
            .formatted(from, to)
        : "Measured a planned move from broker %d to broker %d. A crash can take longer and lose acks=1 records; measure one with --wait-for-kill and kill -9."
            .formatted(from, to);
  }
}
