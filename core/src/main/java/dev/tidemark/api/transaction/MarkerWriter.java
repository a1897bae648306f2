package dev.tidemark.api.transaction;

import dev.tidemark.group.GroupCoordination;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.protocol.batch.TransactionMarker;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TransactionResult;
import org.jspecify.annotations.Nullable;

/**
 * Writes a transaction marker to a partition that this broker leads. Owned by the data shard.
 *
 * <p>A coordinator forgets a transaction once its markers are acknowledged, so a marker that is
 * lost afterward leaves records that hang, or that share the outcome of the producer's next
 * transaction. The leader therefore syncs each marker. Followers need not: after all replicas have
 * lost power, the election compares their logs.
 */
public final class MarkerWriter {
  private final PartitionRouter router;
  private final GroupCoordination groups;
  private final BooleanSupplier syncs;

  /** {@code syncs} says whether the transaction log syncs; markers do only if it does. */
  public MarkerWriter(PartitionRouter router, GroupCoordination groups, BooleanSupplier syncs) {
    this.syncs = syncs;
    this.router = router;
    this.groups = groups;
  }

  /** Calls back once the marker is committed, or with an error if that cannot be guaranteed. */
  public void write(TransactionMarker marker, Consumer<Errors> done) {
    if (!marker.partition().topic().equals(Topic.GROUP_METADATA_TOPIC_NAME)) {
      router.appendMarker(marker, syncs.getAsBoolean(), done);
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
        failure -> {
          if (failure == null && syncs.getAsBoolean()) {
            router.syncMarker(marker, done);
          } else {
            done.accept(errorOf(failure));
          }
        });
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
