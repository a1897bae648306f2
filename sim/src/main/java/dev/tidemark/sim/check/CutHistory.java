package dev.tidemark.sim.check;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cut.CutRange;
import dev.tidemark.log.common.LogId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * Checks the cuts of backups: each must be a state that the cluster was in while it was requested,
 * and a restore from it must look like a crash to the transactional applications.
 */
public final class CutHistory {
  private static final long NEVER = Long.MAX_VALUE;

  private final Violations violations;
  private final Function<LogId, @Nullable PartitionModel> models;

  /** For each partition and each committed end offset, the step that has reached it. */
  private final Map<LogId, NavigableMap<Long, Long>> reachedAt = new HashMap<>();

  private final List<List<CutRange>> cuts = new ArrayList<>();
  private long step;

  CutHistory(Violations violations, Function<LogId, @Nullable PartitionModel> models) {
    this.violations = violations;
    this.models = models;
  }

  void onCommitted(LogId id, long endOffset) {
    stepsOf(id).put(endOffset, ++step);
  }

  private NavigableMap<Long, Long> stepsOf(LogId id) {
    return reachedAt.computeIfAbsent(id, any -> new TreeMap<>(Map.of(0L, 0L)));
  }

  /** The number of commits so far, in all partitions. */
  public long step() {
    return step;
  }

  /** Checks a cut that was requested at this {@link #step}. */
  public void onCut(long requestedAt, List<CutRange> cut) {
    List<CutRange> ranges =
        cut.stream().filter(one -> one.isAvailable() && isKept(one.id())).toList();
    long from = requestedAt;
    long until = NEVER;
    String latest = "the request";
    String earliest = "";
    for (CutRange range : ranges) {
      NavigableMap<Long, Long> steps = stepsOf(range.id());
      long reached = steps.getOrDefault(range.endOffset(), NEVER);
      Map.Entry<Long, Long> next = steps.higherEntry(range.endOffset());
      if (reached > from) {
        from = reached;
        latest = range.toString();
      }
      if (next != null && next.getValue() < until) {
        until = next.getValue();
        earliest = range.toString();
      }
    }
    if (from >= until) {
      violations.add(
          Invariant.ONE_INSTANT,
          "%s was passed in step %d, before %s in step %d"
              .formatted(earliest, until, latest, from));
    }
    cuts.add(ranges);
  }

  /** The committed end of a log that loses records is no single sequence. */
  private boolean isKept(LogId id) {
    PartitionModel model = models.apply(id);
    return model != null && !model.mayLoseRecords() && !model.committed.hasLostRecords();
  }

  /** Call once all transactions have ended. Checks the cuts that have all that they use. */
  public void verifyTransactions(MetadataImage image) {
    int needed =
        Stream.of(
                TransactionHistory.TOPIC,
                Topic.GROUP_METADATA_TOPIC_NAME,
                Topic.TRANSACTION_STATE_TOPIC_NAME)
            .mapToInt(name -> image.topics().getTopic(name).partitions().size())
            .sum();
    for (List<CutRange> cut : cuts) {
      RestoredTransactions restored = new RestoredTransactions(violations);
      cut.forEach(range ->
          restored.add(requireNonNull(models.apply(range.id())).committed, range.endOffset()));
      if (restored.partitions() == needed) {
        restored.verify();
      }
    }
  }
}
