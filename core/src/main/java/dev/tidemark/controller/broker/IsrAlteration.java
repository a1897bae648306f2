package dev.tidemark.controller.broker;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.election.ElectionContext;
import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.controller.election.PartitionChange;
import dev.tidemark.controller.election.PartitionKey;
import dev.tidemark.env.Probe;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.field.RenewedLeadership;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionRequestData.BrokerState;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * Decides AlterPartition (KIP-497, KIP-841, KIP-903): a leader changes the ISR by compare-and-set
 * on the leader epoch and partition epoch. ISR members must be unfenced, not in controlled
 * shutdown, and at the broker epoch that the leader saw. Each partition succeeds or fails
 * independently.
 */
public final class IsrAlteration {
  /** The broker epoch that a leader sends for a follower whose epoch it does not know. */
  private static final long ANY_EPOCH = -1;

  private final ElectionContext context;
  private final MetadataDraft draft;
  private final int leaderId;

  private IsrAlteration(ElectionContext context, MetadataDraft draft, int leaderId) {
    this.context = context;
    this.draft = draft;
    this.leaderId = leaderId;
  }

  public static Decision<AlterPartitionResponseData> decide(
      MetadataImage image, ElectionContext context, AlterPartitionRequestData request) {
    HeartbeatDecision.checkBrokerEpoch(image, request.brokerId(), request.brokerEpoch());
    MetadataDraft draft = context.draft(image);
    AlterPartitionResponseData response =
        new IsrAlteration(context, draft, request.brokerId()).alter(request);
    return draft.decision(response);
  }

  private AlterPartitionResponseData alter(AlterPartitionRequestData request) {
    AlterPartitionResponseData response = new AlterPartitionResponseData();
    for (AlterPartitionRequestData.TopicData topic : request.topics()) {
      AlterPartitionResponseData.TopicData result =
          new AlterPartitionResponseData.TopicData().setTopicId(topic.topicId());
      for (AlterPartitionRequestData.PartitionData partition : topic.partitions()) {
        try {
          result.partitions().add(alter(topic.topicId(), partition));
        } catch (RejectedException e) {
          result
              .partitions()
              .add(
                  new AlterPartitionResponseData.PartitionData()
                      .setPartitionIndex(partition.partitionIndex())
                      .setErrorCode(e.error().code()));
        }
      }
      response.topics().add(result);
    }
    return response;
  }

  private AlterPartitionResponseData.PartitionData alter(
      Uuid topicId, AlterPartitionRequestData.PartitionData requested) {
    PartitionKey key = new PartitionKey(topicId, requested.partitionIndex());
    PartitionRegistration state = find(key);
    List<BrokerState> proposed = proposed(requested);
    List<Integer> isr = proposed.stream().map(BrokerState::brokerId).toList();
    LeaderRecoveryState recovery = recovery(requested);
    if (RenewedLeadership.isRequested(requested) && isr.isEmpty()) {
      return withdraw(key, state, requested);
    }
    checkEpochs(key, state, requested);
    if (RenewedLeadership.isRequested(requested)) {
      return renew(key, state, RenewedLeadership.isIntact(requested));
    }
    if (PrivateField.MIRROR_EPOCH.isIn(requested)) {
      return raiseEpoch(
          key,
          state,
          PrivateField.MIRROR_EPOCH.longIn(requested, -1),
          !requested.newIsrWithEpochs().isEmpty());
    }
    boolean isStale = requested.partitionEpoch() < state.partitionEpoch;
    // Do not give a leader a newer ISR until it has applied the current min ISR.
    if (isAlreadyApplied(state, isr, recovery) && !(isStale && !isMinIsrApplied(key))) {
      Probe.ISR_ASKED_AGAIN.reached();
      return partitionResponse(
          key, state.leader, state.leaderEpoch, isr(state), recovery, state.partitionEpoch);
    }
    if (isStale) {
      throw outdated(key, state, requested);
    }
    checkIsr(key, state, isr, recovery);
    try {
      checkMinIsrApplied(key);
      checkEligible(key, proposed);
    } catch (RejectedException e) {
      if (!isr(state).containsAll(isr)) {
        // After a rejection the leader stops waiting for the proposed member, so bump the epoch to
        // make a delayed copy of this request fail too.
        draft.change(key).bumpPartitionEpoch();
      }
      throw e;
    }
    PartitionChange change = draft.change(key);
    change.setIsr(isr, recovery);
    if (change.leader() != leaderId) {
      throw new RejectedException(Errors.NEW_LEADER_ELECTED, key + " is getting a new leader.");
    }
    int epochBump = change.record(key).isPresent() ? 1 : 0;
    return partitionResponse(
        key,
        leaderId,
        change.leaderEpoch(),
        change.isr(),
        recovery,
        state.partitionEpoch + epochBump);
  }

  /**
   * Handles any replica's report that it has lost its records. The partition epoch must be current.
   */
  private AlterPartitionResponseData.PartitionData withdraw(
      PartitionKey key,
      PartitionRegistration state,
      AlterPartitionRequestData.PartitionData requested) {
    if (requested.partitionEpoch() != state.partitionEpoch) {
      throw outdated(key, state, requested);
    }
    PartitionChange change = draft.change(key);
    if (state.leader == leaderId) {
      if (RenewedLeadership.isIntact(requested) && change.needsLeadersVote()) {
        throw new RejectedException(
            Errors.OPERATION_NOT_ATTEMPTED,
            "%s could not elect a leader without the vote of broker %d.".formatted(key, leaderId));
      }
      change.excludeFromElection(RenewedLeadership.isolatedPeers(requested));
    }
    if (!change.withdraw(leaderId)) {
      throw new RejectedException(
          Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE, "No other replica of %s may lead.".formatted(key));
    }
    if (requested.leaderEpoch() == state.leaderEpoch) {
      // The replica may have fetched in this epoch, so a new epoch makes the leader discard the
      // offset that it recorded for the replica.
      change.renewEpoch();
    }
    return outcome(key, state, change);
  }

  private static RejectedException outdated(
      PartitionKey key,
      PartitionRegistration state,
      AlterPartitionRequestData.PartitionData requested) {
    return new RejectedException(
        Errors.INVALID_UPDATE_VERSION,
        "%s has partition epoch %d, not %d."
            .formatted(key, state.partitionEpoch, requested.partitionEpoch()));
  }

  /**
   * Handles a leader whose log was closed and reopened. If the log may lack unsynced records, a
   * complete replica takes over. If the log is intact or there is no such replica, the leader
   * continues in a new epoch.
   */
  private AlterPartitionResponseData.PartitionData renew(
      PartitionKey key, PartitionRegistration state, boolean isIntact) {
    PartitionChange change = draft.change(key);
    if (!isIntact && (state.isr.length > 1 || state.elr.length > 0 || change.commitSlack() > 0)) {
      change.stopUncleanly(leaderId);
    } else {
      change.renewEpoch();
    }
    return outcome(key, state, change);
  }

  /** Lets a mirror's leader continue in a new leader epoch of at least {@code minEpoch}. */
  private AlterPartitionResponseData.PartitionData raiseEpoch(
      PartitionKey key, PartitionRegistration state, long minEpoch, boolean shrinksIsr) {
    String topic = draft.image().topics().getTopic(key.topicId()).name();
    if (!LinkConfig.ofTopic(draft.image(), topic).isMirror()
        || minEpoch < 0
        || minEpoch > LinkConfig.MAX_EPOCH) {
      throw new RejectedException(
          Errors.INVALID_REQUEST,
          "%s cannot have leader epoch %d: only a mirror may request one, up to %d."
              .formatted(key, minEpoch, LinkConfig.MAX_EPOCH));
    }
    PartitionChange change = draft.change(key);
    if (shrinksIsr) {
      change.replicas().stream().filter(id -> id != leaderId).forEach(change::stopUncleanly);
    }
    change.raiseEpochTo((int) minEpoch);
    return outcome(key, state, change);
  }

  private static AlterPartitionResponseData.PartitionData outcome(
      PartitionKey key, PartitionRegistration state, PartitionChange change) {
    int epochBump = change.record(key).isPresent() ? 1 : 0;
    return partitionResponse(
        key,
        change.leader(),
        change.leaderEpoch(),
        change.isr(),
        state.leaderRecoveryState,
        state.partitionEpoch + epochBump);
  }

  private PartitionRegistration find(PartitionKey key) {
    TopicImage topic = draft.image().topics().getTopic(key.topicId());
    if (topic == null) {
      throw new RejectedException(
          Errors.UNKNOWN_TOPIC_ID, "There is no topic with id " + key.topicId());
    }
    PartitionRegistration state = topic.partitions().get(key.partition());
    if (state == null) {
      throw new RejectedException(
          Errors.UNKNOWN_TOPIC_OR_PARTITION, "There is no partition " + key);
    }
    return state;
  }

  /**
   * Returns the proposed ISR with broker epochs. The older request version has only broker ids,
   * which get {@link #ANY_EPOCH}.
   */
  private static List<BrokerState> proposed(AlterPartitionRequestData.PartitionData requested) {
    List<BrokerState> states = new ArrayList<>(requested.newIsrWithEpochs());
    if (states.isEmpty()) {
      for (int id : requested.newIsr()) {
        states.add(new BrokerState().setBrokerId(id).setBrokerEpoch(ANY_EPOCH));
      }
    }
    return states;
  }

  private static LeaderRecoveryState recovery(AlterPartitionRequestData.PartitionData requested) {
    try {
      return LeaderRecoveryState.of(requested.leaderRecoveryState());
    } catch (IllegalArgumentException e) {
      throw new RejectedException(
          Errors.INVALID_REQUEST, "Unknown recovery state " + requested.leaderRecoveryState());
    }
  }

  /**
   * Checks the request's epochs and that its sender leads. An epoch newer than this controller's
   * means that a later controller has taken over.
   */
  private void checkEpochs(
      PartitionKey key,
      PartitionRegistration state,
      AlterPartitionRequestData.PartitionData requested) {
    if (requested.leaderEpoch() > state.leaderEpoch
        || requested.partitionEpoch() > state.partitionEpoch) {
      throw new RejectedException(
          Errors.NOT_CONTROLLER,
          "%s has leader epoch %d and partition epoch %d on this controller, but the request has %d and %d."
              .formatted(
                  key,
                  state.leaderEpoch,
                  state.partitionEpoch,
                  requested.leaderEpoch(),
                  requested.partitionEpoch()));
    }
    if (requested.leaderEpoch() < state.leaderEpoch) {
      throw new RejectedException(
          Errors.FENCED_LEADER_EPOCH,
          "%s has leader epoch %d, not %d."
              .formatted(key, state.leaderEpoch, requested.leaderEpoch()));
    }
    if (state.leader != leaderId) {
      throw new RejectedException(
          Errors.INVALID_REQUEST,
          "%s is led by broker %d, not %d.".formatted(key, state.leader, leaderId));
    }
  }

  /** Detects a retry after a lost response (KAFKA-14144). */
  private static boolean isAlreadyApplied(
      PartitionRegistration state, List<Integer> isr, LeaderRecoveryState recovery) {
    return state.leaderRecoveryState == recovery
        && isr.size() == state.isr.length
        && new HashSet<>(isr).equals(Replicas.toSet(state.isr));
  }

  private void checkIsr(
      PartitionKey key,
      PartitionRegistration state,
      List<Integer> isr,
      LeaderRecoveryState recovery) {
    Set<Integer> distinct = new HashSet<>(isr);
    if (isr.isEmpty()
        || distinct.size() != isr.size()
        || !Replicas.toSet(state.replicas).containsAll(distinct)) {
      throw new RejectedException(
          Errors.INVALID_REQUEST,
          "%s cannot have the ISR %s: its replicas are %s."
              .formatted(key, isr, Replicas.toList(state.replicas)));
    }
    if (!isr.contains(leaderId)) {
      throw new RejectedException(
          Errors.INVALID_REQUEST,
          "The leader %d of %s is not in %s.".formatted(leaderId, key, isr));
    }
    if (recovery == LeaderRecoveryState.RECOVERING
        && (isr.size() > 1 || state.leaderRecoveryState == LeaderRecoveryState.RECOVERED)) {
      throw new RejectedException(
          Errors.INVALID_REQUEST, key + " cannot have a recovering leader with the ISR " + isr);
    }
  }

  /**
   * Rejects a leader that has not applied the last change of the min ISR (see {@code
   * MinIsrChanges}). The leader keeps its current ISR and may retry.
   */
  private void checkMinIsrApplied(PartitionKey key) {
    if (!isMinIsrApplied(key)) {
      throw new RejectedException(
          Errors.OPERATION_NOT_ATTEMPTED,
          "Broker %d must first apply the metadata that may have changed min.insync.replicas of %s."
              .formatted(leaderId, key));
    }
  }

  private boolean isMinIsrApplied(PartitionKey key) {
    TopicImage topic = draft.image().topics().getTopic(key.topicId());
    long needed = topic == null ? 0 : context.minIsrChanges().neededOffset(topic.name());
    return context.liveness().appliedOffset(leaderId) >= needed;
  }

  private void checkEligible(PartitionKey key, List<BrokerState> proposed) {
    for (BrokerState member : proposed) {
      BrokerRegistration broker = draft.broker(member.brokerId());
      boolean isEligible =
          broker != null
              && !broker.fenced()
              && !broker.inControlledShutdown()
              && (member.brokerEpoch() == ANY_EPOCH || member.brokerEpoch() == broker.epoch());
      if (!isEligible) {
        throw new RejectedException(
            Errors.INELIGIBLE_REPLICA,
            "Broker %d may not be in the ISR of %s: it is fenced, is shutting down, or has registered again."
                .formatted(member.brokerId(), key));
      }
    }
  }

  private static List<Integer> isr(PartitionRegistration state) {
    return Replicas.toList(state.isr);
  }

  private static AlterPartitionResponseData.PartitionData partitionResponse(
      PartitionKey key,
      int leader,
      int leaderEpoch,
      List<Integer> isr,
      LeaderRecoveryState recovery,
      int partitionEpoch) {
    return new AlterPartitionResponseData.PartitionData()
        .setPartitionIndex(key.partition())
        .setLeaderId(leader)
        .setLeaderEpoch(leaderEpoch)
        .setIsr(isr)
        .setLeaderRecoveryState(recovery.value())
        .setPartitionEpoch(partitionEpoch);
  }
}
