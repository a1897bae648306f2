package dev.tidemark.tier.leader;

import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.tier.Catalog;
import dev.tidemark.tier.RemoteObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A mark after its cluster has claimed the bucket. Restored metadata may be older than the logs and
 * the bucket: the original has since uploaded what these logs no longer have, and deleted what had
 * expired.
 *
 * @param mark null if the bucket's objects do not fit the log
 * @param note the loss, or else why there is no mark; null if there is nothing to say
 */
record Adoption(@Nullable TierMark mark, @Nullable String note) {
  /** {@code localEpoch} is that of the record before the local start, or -1. */
  static Adoption of(
      LogId log, TierMark outdated, List<RemoteObject> listed, long localStart, int localEpoch) {
    TierMark mark = outdated;
    if (mark.endOffset() < localStart) {
      List<RemoteObject> tips = newestDescendants(mark, listed);
      if (tips.stream().anyMatch(tip -> contradicts(tip, tips.get(0)))) {
        return refused(log, localStart, "several branches of its history are equally new");
      }
      if (!tips.isEmpty()) {
        long end = Math.min(localStart, tips.get(0).endOffset());
        int epoch = end == localStart ? localEpoch : -1;
        List<Catalog.Span> spans =
            Catalog.of(mark.endingAt(end, epoch, tips.get(0).id()), listed).spans();
        RemoteObject head = spans.get(spans.size() - 1).object();
        if (head != null && epoch >= 0 && (epoch < head.firstEpoch() || epoch > head.lastEpoch())) {
          return refused(log, localStart, "its newest objects are of another branch than its log");
        }
        mark = mark.endingAt(end, epoch, head == null ? tips.get(0).id() : head.id());
        mark = mark.withSummary(mark.summary().recounted(Catalog.of(mark, listed).summaryFrom(0)));
      }
    }
    long start = mark.isEmpty() ? localStart : firstStored(Catalog.of(mark, listed), localStart);
    String loss =
        start <= mark.startOffset()
            ? null
            : "The bucket no longer has the offsets %d to %d of %s, so it now starts at %d."
                .formatted(mark.startOffset(), start - 1, log, start);
    return new Adoption(mark.startingAt(start), loss);
  }

  /** Repeated uploads of the same records are no branches. */
  private static boolean contradicts(RemoteObject one, RemoteObject other) {
    return one.startOffset() == other.startOffset()
        && (one.bytes() != other.bytes() || one.maxTimestampMs() != other.maxTimestampMs());
  }

  private static long firstStored(Catalog catalog, long localStart) {
    return catalog.spans().stream()
        .filter(span -> span.object() != null)
        .mapToLong(Catalog.Span::startOffset)
        .findFirst()
        .orElse(Math.max(localStart, catalog.mark().endOffset()));
  }

  /** The objects that end highest in the latest epoch, among those that can follow the mark. */
  private static List<RemoteObject> newestDescendants(TierMark mark, List<RemoteObject> listed) {
    Set<Long> present = new HashSet<>();
    listed.forEach(object -> present.add(object.id()));
    Set<Long> reached = new HashSet<>(List.of(mark.head()));
    List<RemoteObject> descendants = new ArrayList<>();
    for (RemoteObject object :
        listed.stream().sorted(Comparator.comparingLong(RemoteObject::startOffset)).toList()) {
      boolean follows = reached.contains(object.parent()) || !present.contains(object.parent());
      if (object.generation() == mark.generation()
          && object.startOffset() >= mark.endOffset()
          && follows) {
        reached.add(object.id());
        descendants.add(object);
      }
    }
    Comparator<RemoteObject> newer =
        Comparator.comparingInt(RemoteObject::lastEpoch).thenComparingLong(RemoteObject::endOffset);
    RemoteObject newest = descendants.stream().max(newer).orElse(null);
    return descendants.stream().filter(object -> newer.compare(object, newest) == 0).toList();
  }

  private static Adoption refused(LogId log, long localStart, String cause) {
    return new Adoption(
        null,
        "%s cannot continue its history, since %s. Remove the wrong objects from %s in the bucket, or delete the records below offset %d."
            .formatted(log, cause, RemoteObject.prefixOf(log), localStart));
  }
}
