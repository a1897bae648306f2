package dev.tidemark.cli.verify;

import dev.tidemark.cli.verify.PartitionVerdict.Problem;
import dev.tidemark.cli.verify.PartitionVerdict.Status;
import dev.tidemark.log.check.BatchSource;
import dev.tidemark.log.check.Damage;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.repair.scrub.CheckQuery;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;

/**
 * Compares the replicas of one partition, window by window.
 *
 * <p>A window is an offset range that every replica taking part in it has committed and not
 * deleted. A single scan of the first replica determines where the window ends, and the other
 * replicas are scanned up to that offset. Concurrent appends do not matter, because the comparison
 * stops at the initial high watermarks. If retention deletes part of a window, the window is
 * computed again. In a compacted topic, the replicas must be equal only after the last compacted
 * offset.
 */
public final class ReplicaComparison {
  /** The most problems to report for one partition. */
  private static final int MAX_PROBLEMS = 100;

  /** Sends one query to a broker. */
  public interface Brokers {
    RangeCheck check(int brokerId, CheckQuery query) throws IOException, InterruptedException;
  }

  /** The committed offsets that a replica has; the end is exclusive. */
  public record Bounds(long startOffset, long endOffset) {}

  /** A summary of one replica's batches in a window. */
  private record Sum(long endOffset, long checksum, long compactedEndOffset, boolean isIntact) {}

  private final Brokers brokers;
  private final TopicPartition partition;
  private final boolean isCompacted;
  private final Map<Integer, Bounds> replicas;
  private final List<Problem> problems = new ArrayList<>();
  private final long startOffset;
  private final long endOffset;
  private boolean hasBoundsChanged;

  /** The highest compaction mark of a topic whose policy was reverted. */
  private long markedEndOffset;

  private long comparedOffsets;
  private long compactedOffsets;
  private long bytesRead;

  public ReplicaComparison(
      Brokers brokers,
      TopicPartition partition,
      boolean isCompacted,
      Map<Integer, Bounds> replicas) {
    this.brokers = brokers;
    this.partition = partition;
    this.isCompacted = isCompacted;
    this.replicas = new TreeMap<>(replicas);
    this.startOffset = replicas.values().stream().mapToLong(Bounds::startOffset).min().orElse(0);
    this.endOffset = replicas.values().stream().mapToLong(Bounds::endOffset).max().orElse(0);
  }

  /** Records that a replica cannot be read. */
  public void skip(int brokerId, String reason) {
    replicas.remove(brokerId);
    report(new Problem(Status.INCOMPLETE, List.of(brokerId), startOffset, endOffset, reason));
  }

  /**
   * Records a difference that the leader has found. The leader's comparison also covers compacted
   * ranges and aborted transactions.
   */
  public void add(ReplicaDifference difference) {
    if (difference.state() != ReplicaDifference.State.REPAIRED) {
      Status status =
          difference.state() == ReplicaDifference.State.UNREADABLE
              ? Status.DAMAGED
              : Status.DIFFERENT;
      report(
          new Problem(
              status,
              List.of(difference.brokerId()),
              difference.offset(),
              difference.offset() + 1,
              difference.describe()));
    }
  }

  /** Records that a replica has deleted records that retention keeps. The end is exclusive. */
  void addEarlyDeletion(int brokerId, long from, long to) {
    report(
        new Problem(
            Status.DIFFERENT,
            List.of(brokerId),
            from,
            to,
            "deleted before retention; check this broker's clock, and replace the replica before it leads"));
  }

  /** Blocks until all windows are compared. */
  public PartitionVerdict run() throws InterruptedException {
    long offset = startOffset;
    while (offset < endOffset) {
      offset = compareWindow(offset);
    }
    return new PartitionVerdict(
        partition.topic(),
        partition.partition(),
        problems.stream().map(Problem::status).min(Comparator.naturalOrder()).orElse(Status.OK),
        List.copyOf(replicas.keySet()),
        startOffset,
        endOffset,
        comparedOffsets,
        compactedOffsets,
        bytesRead,
        List.copyOf(problems));
  }

  /** Returns the start offset of the next window. */
  private long compareWindow(long from) throws InterruptedException {
    long to = endOffset;
    List<Integer> members = new ArrayList<>();
    for (var replica : replicas.entrySet()) {
      Bounds bounds = replica.getValue();
      if (bounds.startOffset() > from) {
        to = Math.min(to, bounds.startOffset());
      } else if (bounds.endOffset() > from) {
        to = Math.min(to, bounds.endOffset());
        members.add(replica.getKey());
      }
    }
    hasBoundsChanged = false;
    Map<Integer, Sum> intact = new TreeMap<>();
    for (int brokerId : members) {
      Sum sum = read(brokerId, from, to, brokerId == members.get(0));
      if (hasBoundsChanged) {
        return from;
      }
      to = sum.endOffset();
      if (sum.isIntact()) {
        intact.put(brokerId, sum);
      }
    }
    return intact.size() < 2 ? to : compare(intact, from, to);
  }

  private long compare(Map<Integer, Sum> sums, long from, long to) {
    Map<Long, List<Integer>> byChecksum = new LinkedHashMap<>();
    sums.forEach(
        (id, sum) -> byChecksum.computeIfAbsent(sum.checksum(), any -> new ArrayList<>()).add(id));
    if (byChecksum.size() == 1) {
      comparedOffsets += to - from;
      return to;
    }
    long compactedTo = sums.values().stream().mapToLong(Sum::compactedEndOffset).max().orElse(-1);
    if ((isCompacted || compactedTo <= markedEndOffset) && compactedTo > from) {
      compactedOffsets += compactedTo - from;
      return compactedTo;
    }
    reportDifference(byChecksum.values(), sums, from, to);
    return to;
  }

  private void reportDifference(
      Collection<List<Integer>> groups, Map<Integer, Sum> sums, long from, long to) {
    List<Integer> gaps =
        sums.entrySet().stream()
            .filter(one -> one.getValue().compactedEndOffset() > from)
            .map(Map.Entry::getKey)
            .toList();
    String detail =
        "checksums differ between "
            + String.join(" and ", groups.stream().map(List::toString).toList())
            + (gaps.isEmpty() ? "" : "; offsets are missing on " + gaps);
    report(new Problem(Status.DIFFERENT, List.copyOf(sums.keySet()), from, to, detail));
  }

  private Sum read(int brokerId, long from, long to, boolean oneScan) throws InterruptedException {
    Sum sum = new Sum(from, 0, -1, true);
    do {
      long offset = sum.endOffset();
      RangeCheck check;
      try {
        check =
            brokers.check(
                brokerId,
                new CheckQuery(partition.topic(), partition.partition(), offset, to, false));
      } catch (IOException e) {
        skip(brokerId, String.valueOf(e.getMessage()));
        hasBoundsChanged = true;
        return sum;
      }
      bytesRead += check.bytesRead();
      if (check.logStartOffset() > offset || check.highWatermark() < to) {
        replicas.computeIfPresent(brokerId, (id, old) -> narrow(old, check));
        hasBoundsChanged = true;
        return sum;
      }
      BatchSource source = check.source();
      if (source != null) {
        markedEndOffset = Math.max(markedEndOffset, source.compaction().mark().compactedBelow());
      }
      Damage damage = check.damage();
      if (damage != null) {
        reportDamage(brokerId, damage);
      }
      sum =
          new Sum(
              Math.min(to, check.nextOffset()),
              sum.checksum() + check.checksum(),
              Math.max(sum.compactedEndOffset(), check.compactedEndOffset()),
              sum.isIntact() && damage == null);
    } while (!oneScan && sum.endOffset() < to);
    return sum;
  }

  /**
   * Intersects a replica's bounds with its current ones. Bounds never widen, so the comparison
   * terminates however the logs change.
   */
  private static Bounds narrow(Bounds old, RangeCheck check) {
    return new Bounds(
        Math.max(old.startOffset(), check.logStartOffset()),
        Math.min(old.endOffset(), check.highWatermark()));
  }

  private void reportDamage(int brokerId, Damage damage) {
    report(
        new Problem(
            Status.DAMAGED,
            List.of(brokerId),
            damage.startOffset(),
            damage.endOffset(),
            "%s at position %d of %s".formatted(damage.cause(), damage.position(), damage.file())));
  }

  private void report(Problem problem) {
    boolean isNewKind = problems.stream().noneMatch(one -> one.status() == problem.status());
    if (isNewKind || (problems.size() < MAX_PROBLEMS && !problems.contains(problem))) {
      problems.add(problem);
    }
  }
}
