package dev.tidemark.controller;

import dev.tidemark.controller.election.PartitionKey;
import dev.tidemark.controller.election.ReplicaReportsField;
import dev.tidemark.env.Reply;
import dev.tidemark.metadata.ReplicaReport;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.NotControllerException;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * A model of a broker's contract with the controller. It applies metadata after arbitrary delays,
 * and leads under a lease that counts from the sending of a heartbeat.
 */
final class ModelBroker {
  private static final long MARGIN_MS = 500;
  private static final long NEVER = Long.MIN_VALUE / 2;

  final int id;
  private final Function<ModelBroker, List<ReplicaReport>> reports;
  private final ControlledCluster cluster;
  private final List<MetadataImage> images;
  private int applied;
  private boolean isRunning;
  private boolean isFrozen;
  private boolean stoppedCleanly;
  private boolean wantsShutDown;
  private long epoch = -1;
  private long leaseFromMs = NEVER;
  private int run;

  /** {@code images} holds all that was ever published, in order. */
  ModelBroker(
      int id,
      ControlledCluster cluster,
      List<MetadataImage> images,
      Function<ModelBroker, List<ReplicaReport>> reports) {
    this.reports = reports;
    this.id = id;
    this.cluster = cluster;
    this.images = images;
  }

  /** Whether the broker has lost records without the controller knowing yet. */
  boolean hasUnreportedLoss() {
    return !isRunning && !stoppedCleanly;
  }

  boolean isRunning() {
    return isRunning;
  }

  boolean isReachable() {
    return isRunning && !isFrozen;
  }

  long epoch() {
    return epoch;
  }

  /** The metadata that this broker has applied. */
  MetadataImage image() {
    return images.get(applied);
  }

  void start() {
    isRunning = true;
    isFrozen = false;
    wantsShutDown = false;
    run++;
    leaseFromMs = NEVER;
    applied = images.size() - 1;
    BrokerRegistrationRequestData request = cluster.registration(id);
    request.setIncarnationId(new Uuid(id, 1_000 + run));
    request.setPreviousBrokerEpoch(stoppedCleanly ? epoch : -1);
    CapturedReply<Long> answer = cluster.register(request);
    if (answer.result == null) {
      isRunning = false; // a real broker would retry
    } else {
      epoch = answer.result;
    }
  }

  /** Kills the process. Its writes survive in the page cache. */
  void kill() {
    isRunning = false;
    leaseFromMs = NEVER;
    stoppedCleanly = true;
  }

  /** Powers off the machine as well. */
  void losePower() {
    kill();
    stoppedCleanly = false;
  }

  void freeze() {
    isFrozen = true;
  }

  void thaw() {
    isFrozen = false;
  }

  /** Applies up to this many more metadata batches. */
  void apply(int batches) {
    applied = Math.min(images.size() - 1, applied + batches);
  }

  void startShutdown() {
    wantsShutDown = true;
  }

  /** With {@code wantFence}, the broker gives up its leaderships. */
  void heartbeat(boolean wantFence) {
    long sentMs = cluster.control.clock().monotonicMs();
    if (wantFence) {
      leaseFromMs = NEVER;
    }
    BrokerHeartbeatRequestData request =
        new BrokerHeartbeatRequestData()
            .setBrokerId(id)
            .setBrokerEpoch(epoch)
            .setCurrentMetadataOffset(image().provenance().lastContainedOffset())
            .setWantFence(wantFence)
            .setWantShutDown(wantsShutDown);
    ReplicaReportsField.put(request, reports.apply(this));
    int sentBy = run;
    cluster.controller.heartbeat(
        request,
        Reply.of(
            answer -> {
              if (sentBy == run && isRunning) {
                onResponse(answer, wantFence ? NEVER : sentMs);
              }
            },
            cause -> {
              if (sentBy == run && !(cause instanceof NotControllerException)) {
                leaseFromMs = NEVER;
              }
            }));
    cluster.data.runAll();
  }

  private void onResponse(BrokerHeartbeatResponseData answer, long sentMs) {
    if (answer.shouldShutDown()) {
      kill();
    } else if (answer.isFenced()) {
      leaseFromMs = NEVER;
    } else {
      leaseFromMs = Math.max(leaseFromMs, sentMs);
    }
  }

  boolean hasLease() {
    return cluster.control.clock().monotonicMs() - leaseFromMs
        < ControlledCluster.SESSION_MS - MARGIN_MS;
  }

  /** Whether the broker currently serves the partition as its leader. */
  boolean serves(PartitionKey key) {
    PartitionRegistration state = state(key);
    return isReachable() && hasLease() && state != null && state.leader == id;
  }

  @Nullable PartitionRegistration state(PartitionKey key) {
    TopicImage topic = image().topics().getTopic(key.topicId());
    return topic == null ? null : topic.partitions().get(key.partition());
  }
}
