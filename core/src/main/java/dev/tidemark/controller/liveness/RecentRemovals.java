package dev.tidemark.controller.liveness;

import dev.tidemark.env.Clock;
import dev.tidemark.metadata.BrokerControlConfig;
import dev.tidemark.quorum.MetadataBatch;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.UnregisterBrokerRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.TopicDelta;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * The topics and brokers that were removed so recently that a lease may still cover them. Every
 * controller, active or not, reads them from the log, so they survive a failover. Times are from
 * the monotonic clock and count from when this node read the record, which errs on the safe side.
 */
public final class RecentRemovals {
  /**
   * Returned by {@link #deletionOffset} if no broker can still serve a deleted topic of the name.
   */
  public static final long NONE = -1;

  /** Beyond this many names, the oldest deletions are merged into {@link #unnamed}. */
  public static final int MAX_TOPICS = 10_000;

  /**
   * How many session timeouts a deletion is remembered. A broker that does not apply it is fenced
   * within three sessions, and its lease ends within a fourth. The rest is a margin for controllers
   * with another session timeout.
   */
  private static final int RETAINED_SESSIONS = 10;

  private final Clock clock;
  private final long sessionMs;

  /** Oldest first. */
  private final Map<String, Deletion> topics = new LinkedHashMap<>();

  private final Map<Integer, UnregisteredBroker> brokers = new HashMap<>();

  /** The latest deletion whose topic name is unknown. It applies to every name. */
  private Deletion unnamed = new Deletion(NONE, Long.MIN_VALUE);

  private record Deletion(long offset, long expiryMs) {}

  /** An incarnation that may hold a lease until {@code leaseEndMs}. */
  record UnregisteredBroker(int id, long epoch, long leaseEndMs) {}

  public RecentRemovals(BrokerControlConfig config, Clock clock) {
    this.clock = clock;
    this.sessionMs = config.standalone() ? 0 : config.maxSessionTimeoutMs();
  }

  /**
   * Records the removals in a batch. {@code delta} has the records before the batch, but not the
   * batch itself.
   */
  public void onBatch(MetadataBatch batch, MetadataDelta delta) {
    for (ApiMessageAndVersion record : batch.records()) {
      if (record.message() instanceof RemoveTopicRecord removal) {
        onTopicDeleted(topicName(delta, removal.topicId()), batch.lastOffset());
      } else if (record.message() instanceof UnregisterBrokerRecord removal) {
        onUnregistered(
            delta.clusterDelta() == null
                ? delta.image().cluster().broker(removal.brokerId())
                : delta.clusterDelta().broker(removal.brokerId()));
      }
    }
  }

  private static String topicName(MetadataDelta delta, Uuid topicId) {
    TopicDelta changed =
        delta.topicsDelta() == null ? null : delta.topicsDelta().changedTopic(topicId);
    return changed == null ? delta.image().topics().getTopic(topicId).name() : changed.name();
  }

  public void onTopicDeleted(String name, long offset) {
    topics.remove(name);
    topics.put(name, deletion(offset));
    long nowMs = clock.monotonicMs();
    for (Iterator<Deletion> oldest = topics.values().iterator(); oldest.hasNext(); ) {
      Deletion one = oldest.next();
      if (topics.size() <= MAX_TOPICS && one.expiryMs() > nowMs) {
        return;
      }
      oldest.remove();
      if (one.offset() > unnamed.offset()) {
        unnamed = one;
      }
    }
  }

  /**
   * Assumes that any topic may have been deleted at the snapshot's offset, since a snapshot does
   * not list deletions.
   */
  public void onSnapshot(long offset) {
    unnamed = deletion(offset);
  }

  private Deletion deletion(long offset) {
    return new Deletion(offset, clock.monotonicMs() + RETAINED_SESSIONS * sessionMs);
  }

  /** The metadata offset of the last deletion of a topic with this name, or {@link #NONE}. */
  public long deletionOffset(String name) {
    Deletion last = topics.getOrDefault(name, unnamed);
    if (unnamed.offset() > last.offset()) {
      last = unnamed;
    }
    return clock.monotonicMs() < last.expiryMs() ? last.offset() : NONE;
  }

  private void onUnregistered(BrokerRegistration broker) {
    long leaseMs = sessionMs == 0 ? 0 : Math.max(sessionMs, RegisteredSession.timeoutMs(broker));
    brokers.put(
        broker.id(),
        new UnregisteredBroker(broker.id(), broker.epoch(), clock.monotonicMs() + leaseMs));
  }

  /** The unregistered brokers whose lease may still be valid. */
  public List<UnregisteredBroker> unregisteredBrokers() {
    brokers.values().removeIf(broker -> clock.monotonicMs() >= broker.leaseEndMs());
    return List.copyOf(brokers.values());
  }
}
