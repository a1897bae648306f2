package dev.tidemark.api.transaction;

import dev.tidemark.group.GroupCoordination;
import dev.tidemark.partition.PartitionRouter;
import dev.tidemark.protocol.TransactionMarker;
import java.util.function.Consumer;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TransactionResult;
import org.jspecify.annotations.Nullable;

/** Writes a transaction marker to a partition that this broker leads. Owned by the data shard. */
public final class MarkerWriter {
  private final PartitionRouter router;
  private final GroupCoordination groups;

  public MarkerWriter(PartitionRouter router, GroupCoordination groups) {
    this.router = router;
    this.groups = groups;
  }

  /** Calls back once the marker is committed, or with an error if that cannot be guaranteed. */
  public void write(TransactionMarker marker, Consumer<Errors> done) {
    if (!marker.partition().topic().equals(Topic.GROUP_METADATA_TOPIC_NAME)) {
      router.appendMarker(marker, done);
      return;
    }
    groups.whenStarted(() -> writeToOffsets(marker, done));
  }

  private void writeToOffsets(TransactionMarker marker, Consumer<Errors> done) {
    Errors error = router.checkLeaderFor(marker);
    if (error != Errors.NONE) {
      done.accept(error);
      return;
    }
    // The group coordinator appends the marker, since it also has to apply or drop the pending
    // offsets.
    groups.completeTransaction(
        marker.partition(),
        marker.producerId(),
        marker.producerEpoch(),
        marker.coordinatorEpoch(),
        TransactionResult.forId(marker.commit()),
        marker.version2(),
        failure -> done.accept(errorOf(failure)));
  }

  private static Errors errorOf(@Nullable Throwable failure) {
    Errors error = failure == null ? Errors.NONE : Errors.forException(failure);
    return switch (error) {
      case COORDINATOR_NOT_AVAILABLE, COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR ->
          Errors.NOT_LEADER_OR_FOLLOWER;
      default -> error;
    };
  }
}
