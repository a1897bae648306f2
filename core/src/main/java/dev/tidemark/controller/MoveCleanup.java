package dev.tidemark.controller;

import dev.tidemark.controller.broker.BrokerRemoval;
import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.election.ElectionContext;
import dev.tidemark.controller.loop.DecisionLoop;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.metadata.HiddenConfigs;
import dev.tidemark.metadata.MoveKeys;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finishes what a command that moves replicas leaves behind, so that the command need not keep
 * running: removes its throttle once no move runs, and unregisters a retired broker once that is
 * empty and has stopped. Sets a timer only while there is such a throttle or broker.
 */
final class MoveCleanup {
  /**
   * A condition must hold at two checks in a row. A command sets the throttle before its moves
   * start, and a broker is fenced for a moment when it starts.
   */
  private static final long CHECK_MS = 5_000;

  private static final Logger LOG = LoggerFactory.getLogger(MoveCleanup.class);

  private final DecisionLoop loop;
  private final ElectionContext context;
  private final Timers timers;
  private boolean isScheduled;
  private boolean wasIdle;
  private List<BrokerRegistration> wereStopped = List.of();

  MoveCleanup(DecisionLoop loop, ElectionContext context, Timers timers) {
    this.loop = loop;
    this.context = context;
    this.timers = timers;
  }

  void onCommitted(MetadataDelta delta) {
    if (HiddenConfigs.changesOtherConfigs(delta) || delta.clusterDelta() != null) {
      schedule();
    }
  }

  void schedule() {
    if (isScheduled) {
      return;
    }
    if (loop.isActive()
        && (MoveKeys.hasThrottle(loop.image()) || !stopped(loop.image()).isEmpty())) {
      isScheduled = true;
      timers.schedule(CHECK_MS, this::check);
    } else {
      wasIdle = false;
      wereStopped = List.of();
    }
  }

  private void check() {
    isScheduled = false;
    if (loop.isActive()) {
      loop.decide(
          this::decide,
          Reply.onFailure(cause -> LOG.debug("Will clean up after moves later", cause)));
    }
    schedule();
  }

  private Decision<Integer> decide(MetadataImage image) {
    List<BrokerRegistration> before = wereStopped;
    wereStopped = stopped(image);
    for (BrokerRegistration broker : wereStopped) {
      if (before.contains(broker)
          && partitions(image).noneMatch(one -> Replicas.contains(one.replicas, broker.id()))) {
        return BrokerRemoval.decide(image, context, broker.id());
      }
    }
    boolean isIdle =
        MoveKeys.hasThrottle(image)
            && partitions(image).allMatch(one -> one.addingReplicas.length == 0);
    boolean removes = wasIdle && isIdle;
    wasIdle = isIdle && !removes;
    return new Decision<>(removes ? List.of(MoveKeys.throttleRecord(null)) : List.of(), 0);
  }

  private static List<BrokerRegistration> stopped(MetadataImage image) {
    return image.cluster().brokers().values().stream()
        .filter(one -> one.fenced() && MoveKeys.isRetired(image, one.id()))
        .sorted(Comparator.comparingInt(BrokerRegistration::id))
        .toList();
  }

  private static Stream<PartitionRegistration> partitions(MetadataImage image) {
    return image.topics().topicsById().values().stream()
        .flatMap(topic -> topic.partitions().values().stream());
  }
}
