package dev.tidemark.metadata;

import dev.tidemark.shard.Failures;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * The data shard's view of cluster metadata: an immutable image, replaced with each commit. A
 * change is visible here before the response to the request that caused it is sent.
 */
public final class MetadataView {
  private final List<MetadataListener> listeners = new CopyOnWriteArrayList<>();
  private MetadataImage image;
  private Set<Uuid> deletedBefore = Set.of();
  private boolean keepsDeletions;

  public MetadataView() {
    this(MetadataImage.EMPTY);
  }

  /** A view that starts at {@code image}. */
  public MetadataView(MetadataImage image) {
    this.image = image;
  }

  public MetadataImage image() {
    return image;
  }

  /** The latest state of a partition; null if it is not in the image. */
  public @Nullable PartitionRegistration partition(Uuid topicId, int partition) {
    TopicImage topic = image.topics().getTopic(topicId);
    return topic == null ? null : topic.partitions().get(partition);
  }

  /**
   * Sets the topics that the startup replay found deleted. Called before logs are opened. The
   * caller must not modify the set afterwards.
   */
  public void setDeletedBefore(Set<Uuid> topicIds) {
    deletedBefore = topicIds;
  }

  /**
   * Starts recording further topic deletions, so that before the node opens its logs, it knows
   * which topics were deleted while it was down.
   */
  public void keepDeletions() {
    deletedBefore = new HashSet<>(deletedBefore);
    keepsDeletions = true;
  }

  /**
   * Returns the deletions from the startup replay and those {@linkplain #keepDeletions kept} since,
   * and stops recording; listeners handle later ones. Deletions before the last snapshot are
   * unknown.
   */
  public Set<Uuid> takeDeletions() {
    Set<Uuid> kept = deletedBefore;
    deletedBefore = Set.of();
    keepsDeletions = false;
    return kept;
  }

  /**
   * Listeners are called in the order in which they were added. One that is added during an update
   * gets only later ones, since {@link #image} already includes that update.
   */
  public void addListener(MetadataListener listener) {
    listeners.add(listener);
  }

  /**
   * Publishes a change that the control shard has committed. Runs on the data shard.
   *
   * @throws MetadataApplyException if a listener fails, or the previous change was not published
   */
  public void publish(MetadataDelta delta, MetadataImage newImage) {
    if (delta.image().offset() != image.offset()) {
      // Listeners act on deltas, so a heartbeat would acknowledge role changes that never happened.
      throw new MetadataApplyException(image.offset(), delta.image().offset());
    }
    MetadataImage applied = image;
    image = newImage;
    if (keepsDeletions && delta.topicsDelta() != null) {
      deletedBefore.addAll(delta.topicsDelta().deletedTopicIds());
    }
    for (MetadataListener listener : listeners) {
      // Heartbeats go on while the node stops, and must not acknowledge a failed change.
      Failures.runOrUndo(() -> publishTo(listener, delta, newImage), () -> image = applied);
    }
  }

  private static void publishTo(
      MetadataListener listener, MetadataDelta delta, MetadataImage newImage) {
    Failures.tryRun(
        () -> listener.onMetadataUpdate(delta, newImage),
        e -> {
          throw new MetadataApplyException(
              listener, newImage.provenance().lastContainedOffset(), e);
        });
  }
}
