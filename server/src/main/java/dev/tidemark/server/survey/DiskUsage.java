package dev.tidemark.server.survey;

import dev.tidemark.monitor.DiskTrend;
import dev.tidemark.monitor.ReplicationSnapshot;
import java.util.List;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.jspecify.annotations.Nullable;

/** The space on a log directory's volume, and how fast it is being used up. */
public record DiskUsage(DescribeLogDirsResult dir, DiskTrend trend) {
  private static final double LOW_PERCENT = 85;
  private static final long LOW_SECONDS = 6 * 3_600;

  /**
   * A burst predicts little, so growth is extrapolated to at most this multiple of what was seen.
   */
  private static final int MAX_EXTRAPOLATION = 24;

  /** Without a snapshot, or from a release before 0.3.0, no growth is known. */
  public static DiskUsage of(DescribeLogDirsResult dir, @Nullable ReplicationSnapshot snapshot) {
    List<DiskTrend> trends = snapshot == null ? List.of() : snapshot.disks();
    return new DiskUsage(
        dir,
        trends.stream()
            .filter(one -> one.logDir().equals(dir.logDir()))
            .findFirst()
            .orElse(new DiskTrend(dir.logDir(), 0, 0)));
  }

  /** Returns 0 if the volume's size is unknown. */
  public double usedPercent() {
    return dir.totalBytes() <= 0 ? 0 : 100 - 100.0 * dir.usableBytes() / dir.totalBytes();
  }

  /**
   * The time until the volume is full at the present rate; {@code MAX_VALUE} if it is not filling.
   */
  public long secondsLeft() {
    return trend.bytesPerSecond() <= 0 || dir.totalBytes() <= 0
        ? Long.MAX_VALUE
        : dir.usableBytes() / trend.bytesPerSecond();
  }

  /** Whether the volume is nearly full, or soon will be. */
  public boolean isLow() {
    return isLowAfter(grownByReplicas());
  }

  /** Whether {@link #isLow} may hold once the sizes of the replicas are known. */
  boolean mayBeLow() {
    return isLowAfter(trend.grownBytes());
  }

  private boolean isLowAfter(long grownBytes) {
    return usedPercent() >= LOW_PERCENT
        || (secondsLeft() < LOW_SECONDS && grownBytes * MAX_EXTRAPOLATION > dir.usableBytes());
  }

  /**
   * An upper bound. Other files, such as another directory's reserve, are often written only once.
   */
  private long grownByReplicas() {
    return Math.min(
        trend.grownBytes(),
        dir.topics().stream()
            .flatMap(topic -> topic.partitions().stream())
            .mapToLong(partition -> partition.partitionSize())
            .sum());
  }
}
