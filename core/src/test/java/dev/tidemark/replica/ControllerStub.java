package dev.tidemark.replica;

import dev.tidemark.replica.isr.CommittedIsr;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.replica.isr.IsrMember;
import dev.tidemark.replica.isr.IsrProposal;
import dev.tidemark.replica.isr.IsrProposals;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;

/**
 * A controller for one partition. It commits the test's changes and handles ISR proposals in order.
 */
final class ControllerStub implements IsrProposals {
  /** A broker's state in the metadata. */
  record BrokerState(long epoch, boolean fenced) {}

  /** The committed metadata at one moment. */
  record Metadata(CommittedPartition partition, Map<Integer, BrokerState> brokers) {}

  private record PendingProposal(IsrProposal proposal, Reply reply) {}

  private final Map<Integer, BrokerState> brokers = new TreeMap<>();
  private final ArrayDeque<PendingProposal> asked = new ArrayDeque<>();
  private long nextBrokerEpoch = 100;

  CommittedPartition partition;
  boolean holdsProposals;
  int proposals;

  ControllerStub(int leader, List<Integer> replicas) {
    this.partition = new CommittedPartition(leader, 0, 0, replicas, replicas);
    replicas.forEach(this::register);
  }

  Metadata metadata() {
    return new Metadata(partition, new TreeMap<>(brokers));
  }

  BrokerState broker(int id) {
    return brokers.get(id);
  }

  long register(int broker) {
    brokers.put(broker, new BrokerState(nextBrokerEpoch, false));
    return nextBrokerEpoch++;
  }

  void setFenced(int broker, boolean fenced) {
    brokers.put(broker, new BrokerState(brokers.get(broker).epoch(), fenced));
  }

  /** Removes a broker from the ISR, unless it is the last member. */
  void removeFromIsr(int broker) {
    List<Integer> left = new ArrayList<>(partition.isr());
    left.remove(Integer.valueOf(broker));
    if (!left.isEmpty() && left.size() < partition.isr().size()) {
      commit(partition.leaderId(), partition.leaderEpoch(), left);
    }
  }

  void elect(int leader) {
    List<Integer> isr = partition.isr().contains(leader) ? partition.isr() : List.of(leader);
    commit(leader, partition.leaderEpoch() + 1, isr);
  }

  void removeLeader() {
    commit(-1, partition.leaderEpoch() + 1, partition.isr());
  }

  void commit(int leader, int leaderEpoch, List<Integer> isr) {
    partition =
        new CommittedPartition(
            leader, leaderEpoch, partition.partitionEpoch() + 1, partition.replicas(), isr);
  }

  void reassign(List<Integer> replicas) {
    partition =
        new CommittedPartition(
            partition.leaderId(),
            partition.leaderEpoch(),
            partition.partitionEpoch() + 1,
            replicas,
            partition.isr());
  }

  @Override
  public void propose(IsrProposal proposal, Reply reply) {
    proposals++;
    asked.add(new PendingProposal(proposal, reply));
    if (!holdsProposals) {
      respondToNext();
    }
  }

  int waiting() {
    return asked.size();
  }

  IsrProposal peek() {
    return asked.getFirst().proposal();
  }

  /** Decides the oldest proposal and responds. */
  void respondToNext() {
    PendingProposal next = asked.removeFirst();
    Errors error = decide(next.proposal());
    next.reply().onReply(error, error == Errors.NONE ? committed() : null);
  }

  /** Decides the oldest proposal but responds with this error, as when the response is lost. */
  void decideAndRespond(Errors instead) {
    PendingProposal next = asked.removeFirst();
    decide(next.proposal());
    next.reply().onReply(instead, null);
  }

  /** Rejects the oldest proposal without deciding it. */
  void rejectNext(Errors error) {
    asked.removeFirst().reply().onReply(error, null);
  }

  private CommittedIsr committed() {
    return new CommittedIsr(partition.leaderEpoch(), partition.partitionEpoch(), partition.isr());
  }

  private Errors decide(IsrProposal proposal) {
    List<Integer> wanted = proposal.isr().stream().map(IsrMember::brokerId).toList();
    if (proposal.leaderEpoch() != partition.leaderEpoch()) {
      return Errors.FENCED_LEADER_EPOCH;
    }
    if (wanted.equals(partition.isr())) {
      return Errors.NONE;
    }
    if (proposal.partitionEpoch() != partition.partitionEpoch()) {
      return Errors.INVALID_UPDATE_VERSION;
    }
    for (IsrMember member : proposal.isr()) {
      BrokerState state = brokers.get(member.brokerId());
      if (state.fenced() || (member.brokerEpoch() != -1 && member.brokerEpoch() != state.epoch())) {
        return Errors.INELIGIBLE_REPLICA;
      }
    }
    commit(partition.leaderId(), partition.leaderEpoch(), wanted);
    return Errors.NONE;
  }
}
