package dev.tidemark.transaction;

import static java.util.Objects.requireNonNull;

import dev.tidemark.metadata.HiddenConfigs;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.replica.PartitionLeader;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;

/** Keeps a {@link StatePartition} for each partition of {@code __transaction_state} led here. */
final class StatePartitions implements MetadataListener {
  private static final String TOPIC = Topic.TRANSACTION_STATE_TOPIC_NAME;

  /**
   * How often to check for a log that the metadata assigns to this broker, but that is not open
   * yet.
   */
  private static final long OPEN_POLL_MS = 50;

  private final int nodeId;
  private final CoordinatorContext context;
  private final IntFunction<@Nullable PartitionLeader> leaders;
  private final Map<Integer, StatePartition> led = new TreeMap<>();
  private boolean checking;
  private boolean polling;
  private boolean stopped;

  StatePartitions(
      int nodeId, CoordinatorContext context, IntFunction<@Nullable PartitionLeader> leaders) {
    this.nodeId = nodeId;
    this.context = context;
    this.leaders = leaders;
  }

  /** The partition of a transactional id; -1 until the topic exists. */
  static int indexOf(MetadataImage image, String transactionalId) {
    TopicImage topic = image.topics().getTopic(TOPIC);
    return topic == null ? -1 : Utils.abs(transactionalId.hashCode()) % topic.partitions().size();
  }

  /** The partition of a transactional id, or null if it is not led here. */
  @Nullable StatePartition of(String transactionalId) {
    int index = indexOf(context.view().image(), transactionalId);
    return index < 0 ? null : at(index);
  }

  List<StatePartition> all() {
    return led.values().stream().filter(partition -> !partition.log().isStopped()).toList();
  }

  private @Nullable StatePartition at(int index) {
    StatePartition known = led.get(index);
    if (known != null && !known.log().isStopped()) {
      return known;
    }
    led.remove(index);
    PartitionLeader leader = stopped ? null : leaders.apply(index);
    if (leader == null || leader.isStopped()) {
      return null;
    }
    StatePartition elected = new StatePartition(leader, context);
    led.put(index, elected);
    return elected;
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    if (delta.topicsDelta() != null) {
      followLeadership();
    }
    if (HiddenConfigs.changesOtherConfigs(delta)) {
      all().forEach(StatePartition::abortOnMirrors);
    }
  }

  /**
   * Starts loading each partition that this broker now leads. It does not wait for a request,
   * because the previous coordinator may have left markers unsent.
   */
  void followLeadership() {
    TopicImage topic = context.view().image().topics().getTopic(TOPIC);
    if (topic == null || stopped) {
      return;
    }
    boolean missing = false;
    for (int index = 0; index < topic.partitions().size(); index++) {
      missing |=
          requireNonNull(topic.partitions().get(index)).leader == nodeId && at(index) == null;
    }
    if (missing && !polling) {
      context.shard().timers().schedule(OPEN_POLL_MS, this::poll);
      polling = true;
    }
    if (!checking) {
      checking = true;
      every(context.config().timeoutCheckIntervalMs(), StatePartition::abortTimedOut);
      // Again, since a transaction that was being changed has not been aborted at once.
      every(context.config().timeoutCheckIntervalMs(), StatePartition::abortOnMirrors);
      every(context.config().expirationCheckIntervalMs(), StatePartition::expireIds);
    }
  }

  private void poll() {
    polling = false;
    followLeadership();
  }

  private void every(long intervalMs, Consumer<StatePartition> check) {
    Runnable task =
        () -> {
          if (!stopped) {
            every(intervalMs, check);
            // A reopened log gets a new leader object without any metadata change.
            followLeadership();
            all().forEach(check);
          }
        };
    context.shard().inApplicationTime().timers().schedule(intervalMs, task);
  }

  void stop() {
    stopped = true;
  }
}
