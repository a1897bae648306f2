package dev.tidemark.controller.broker;

import static java.util.Objects.requireNonNull;

import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.controller.election.PartitionKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.BrokerRegistrationChangeRecord;
import org.apache.kafka.common.metadata.UnregisterBrokerRecord;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.BrokerRegistrationFencingChange;
import org.apache.kafka.metadata.BrokerRegistrationInControlledShutdownChange;
import org.apache.kafka.metadata.LeaderConstants;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * The state changes of a broker and their effect on its partitions. The cost is proportional to the
 * broker's partitions. A method returns false if the batch filled up before the broker's own record
 * was added; the caller must then call it again on the image after that batch.
 */
public final class BrokerTransitions {
  /** The BrokerRegistrationChangeRecord version with fencing and controlled shutdown. */
  private static final short STATE_VERSION = 1;

  /** The record version that also has log directories (KIP-858). */
  private static final short DIRECTORIES_VERSION = 2;

  private BrokerTransitions() {}

  /** Fences a broker that is proven to have stopped, or that has given up its leaderships. */
  public static boolean fence(MetadataDraft draft, BrokerRegistration broker) {
    draft.markStopped(broker.id());
    return fenceUnproven(draft, broker);
  }

  /**
   * Fences a broker that may still serve. Its partitions get new leaders after its lease expires.
   */
  static boolean fenceUnproven(MetadataDraft draft, BrokerRegistration broker) {
    draft.setBroker(broker.id(), with(broker, Optional.of(true), Optional.empty()));
    if (!leaveIsrs(draft, broker.id())) {
      return false;
    }
    draft.add(
        change(broker).setFenced(BrokerRegistrationFencingChange.FENCE.value()), STATE_VERSION);
    return true;
  }

  /** Unfences a broker that has caught up. Call {@link #electOn} for its leaderless partitions. */
  static void unfence(MetadataDraft draft, BrokerRegistration broker) {
    draft.setBroker(broker.id(), with(broker, Optional.of(false), Optional.empty()));
    draft.add(
        change(broker).setFenced(BrokerRegistrationFencingChange.UNFENCE.value()), STATE_VERSION);
  }

  /** Elects leaders for the leaderless partitions that have a replica on the broker. */
  static boolean electOn(MetadataDraft draft, int brokerId) {
    for (PartitionKey key : draft.index().of(brokerId)) {
      if (draft.leader(key) == LeaderConstants.NO_LEADER) {
        if (draft.isFull()) {
          return false;
        }
        draft.change(key).electIfNeeded();
      }
    }
    return true;
  }

  /** Starts a controlled shutdown: the broker leaves all ISRs and gives up its leaderships. */
  static boolean startControlledShutdown(MetadataDraft draft, BrokerRegistration broker) {
    draft.setBroker(broker.id(), with(broker, Optional.empty(), Optional.of(true)));
    if (!leaveIsrs(draft, broker.id())) {
      return false;
    }
    draft.add(
        change(broker)
            .setInControlledShutdown(
                BrokerRegistrationInControlledShutdownChange.IN_CONTROLLED_SHUTDOWN.value()),
        STATE_VERSION);
    return true;
  }

  /** Takes the broker out of ISR and ELR of the partitions in which it may have lost records. */
  static boolean stopUncleanly(
      MetadataDraft draft, int brokerId, Predicate<PartitionKey> isAffected) {
    for (PartitionKey key : draft.index().of(brokerId)) {
      if (isAffected.test(key)
          && (isLeaving(draft, key, brokerId) || draft.isEligible(key, brokerId))) {
        if (draft.isFull()) {
          return false;
        }
        draft.change(key).stopUncleanly(brokerId);
      }
    }
    return true;
  }

  /**
   * Removes the broker as the last known leader of its partitions. Its log directories may have
   * been restored from an old copy, so having led last says nothing about its logs.
   */
  static boolean forgetLastLeader(MetadataDraft draft, int brokerId) {
    for (PartitionKey key : draft.index().of(brokerId)) {
      if (draft.isLastLeader(key, brokerId)) {
        if (draft.isFull()) {
          return false;
        }
        draft.change(key).forgetLastLeader();
      }
    }
    return true;
  }

  /** Unregisters the broker, and treats its replicas as lost. */
  static boolean unregister(MetadataDraft draft, BrokerRegistration broker) {
    draft.setBroker(broker.id(), null);
    if (!stopUncleanly(draft, broker.id(), key -> true)) {
      return false;
    }
    draft.add(
        new UnregisterBrokerRecord().setBrokerId(broker.id()).setBrokerEpoch(broker.epoch()),
        (short) 0);
    return true;
  }

  /**
   * Handles the failure of all log directories: the broker serves nothing and may have lost
   * records.
   */
  static boolean loseAllDirectories(MetadataDraft draft, BrokerRegistration broker) {
    draft.markStopped(broker.id());
    draft.setBroker(broker.id(), with(broker, Optional.of(true), Optional.empty()));
    return stopUncleanly(draft, broker.id(), key -> true)
        && (broker.fenced() || fence(draft, broker));
  }

  /** Handles the failure of some log directories, whose replicas may have lost unsynced records. */
  static boolean loseDirectories(
      MetadataDraft draft, BrokerRegistration broker, List<Uuid> remaining) {
    BrokerRegistration after = withDirectories(broker, remaining);
    draft.setBroker(broker.id(), after);
    Predicate<PartitionKey> isOffline =
        key -> !after.hasOnlineDir(requireNonNull(draft.committed(key)).directory(broker.id()));
    if (!stopUncleanly(draft, broker.id(), isOffline)) {
      return false;
    }
    draft.add(change(broker).setLogDirs(remaining), DIRECTORIES_VERSION);
    return true;
  }

  /** Sets the broker's log directories to {@code all}, which includes the registered ones. */
  static void regainDirectories(MetadataDraft draft, BrokerRegistration broker, List<Uuid> all) {
    draft.setBroker(broker.id(), withDirectories(broker, all));
    draft.add(change(broker).setLogDirs(all), DIRECTORIES_VERSION);
  }

  private static BrokerRegistration withDirectories(BrokerRegistration broker, List<Uuid> ids) {
    return broker.cloneWith(Optional.empty(), Optional.empty(), Optional.of(ids), Optional.empty());
  }

  /**
   * Removes the broker from all ISRs, and so from all leaderships. The partitions that it leads
   * come first, since they serve no client until their batch commits.
   */
  static boolean leaveIsrs(MetadataDraft draft, int brokerId) {
    List<PartitionKey> led = new ArrayList<>();
    List<PartitionKey> followed = new ArrayList<>();
    for (PartitionKey key : draft.index().of(brokerId)) {
      (draft.leader(key) == brokerId ? led : followed).add(key);
    }
    return leaveIsrs(draft, brokerId, led) && leaveIsrs(draft, brokerId, followed);
  }

  private static boolean leaveIsrs(MetadataDraft draft, int brokerId, List<PartitionKey> keys) {
    for (PartitionKey key : keys) {
      if (isLeaving(draft, key, brokerId)) {
        if (draft.isFull()) {
          return false;
        }
        draft.change(key).leaveIsr(brokerId);
      }
    }
    return true;
  }

  /** Whether leaving the ISR changes anything. Without ELR, the last ISR member stays. */
  private static boolean isLeaving(MetadataDraft draft, PartitionKey key, int brokerId) {
    if (!draft.isInSync(key, brokerId)) {
      return false;
    }
    PartitionRegistration committed = draft.committed(key);
    return draft.isElrEnabled()
        || draft.leader(key) == brokerId
        || (committed != null && committed.isr.length > 1);
  }

  private static BrokerRegistration with(
      BrokerRegistration broker, Optional<Boolean> fenced, Optional<Boolean> shutdown) {
    return broker.cloneWith(fenced, shutdown, Optional.empty(), Optional.empty());
  }

  private static BrokerRegistrationChangeRecord change(BrokerRegistration broker) {
    return new BrokerRegistrationChangeRecord()
        .setBrokerId(broker.id())
        .setBrokerEpoch(broker.epoch());
  }
}
