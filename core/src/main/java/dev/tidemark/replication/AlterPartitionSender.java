package dev.tidemark.replication;

import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogId;
import dev.tidemark.membership.ControllerChannel;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.replica.isr.BrokerRegistry;
import dev.tidemark.replica.isr.CommittedIsr;
import dev.tidemark.replica.isr.IsrMember;
import dev.tidemark.replica.isr.IsrProposal;
import dev.tidemark.replica.isr.IsrProposals;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionRequestData.BrokerState;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends ISR proposals to the controller (AlterPartition, KIP-497). Proposals made in one event, or
 * while a request is in flight, are batched into one request. Owned by the data shard.
 */
final class AlterPartitionSender implements IsrProposals {
  /** The request timeout, after which the leader retries. */
  private static final long TIMEOUT_MS = 5_000;

  private final int brokerId;
  private final BrokerRegistry brokers;
  private final ControllerChannel channel;
  private final Timers timers;
  private Map<LogId, Proposed> waiting = new LinkedHashMap<>();
  private boolean scheduled;
  private boolean inFlight;

  private record Proposed(IsrProposal proposal, Reply reply) {}

  AlterPartitionSender(
      int brokerId, BrokerRegistry brokers, ControllerChannel channel, Timers timers) {
    this.brokerId = brokerId;
    this.brokers = brokers;
    this.channel = channel;
    this.timers = timers;
  }

  @Override
  public void propose(IsrProposal proposal, Reply reply) {
    Proposed before = waiting.put(proposal.id(), new Proposed(proposal, reply));
    if (before != null) {
      before.reply().onReply(Errors.OPERATION_NOT_ATTEMPTED, null); // it was never sent
    }
    if (!scheduled && !inFlight) {
      timers.schedule(0, this::send);
      scheduled = true;
    }
  }

  private void send() {
    scheduled = false;
    if (waiting.isEmpty()) {
      return;
    }
    Map<LogId, Proposed> sent = waiting;
    waiting = new LinkedHashMap<>();
    inFlight = true;
    channel.send(
        ApiKeys.ALTER_PARTITION,
        request(sent),
        TIMEOUT_MS,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            inFlight = false;
            completeAll(sent, (AlterPartitionResponseData) response);
            send();
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            inFlight = false;
            sent.values().forEach(proposed -> proposed.reply().onReply(failure.error(), null));
            send();
          }
        });
  }

  private AlterPartitionRequestData request(Map<LogId, Proposed> proposals) {
    Map<Uuid, AlterPartitionRequestData.TopicData> topics = new LinkedHashMap<>();
    for (Proposed proposed : proposals.values()) {
      topics
          .computeIfAbsent(
              proposed.proposal().id().topicId(),
              id -> new AlterPartitionRequestData.TopicData().setTopicId(id))
          .partitions()
          .add(partition(proposed.proposal()));
    }
    AlterPartitionRequestData request =
        new AlterPartitionRequestData().setBrokerId(brokerId).setBrokerEpoch(brokers.ownEpoch());
    request.topics().addAll(topics.values());
    return request;
  }

  private static AlterPartitionRequestData.PartitionData partition(IsrProposal proposal) {
    AlterPartitionRequestData.PartitionData partition =
        new AlterPartitionRequestData.PartitionData()
            .setPartitionIndex(proposal.id().partition())
            .setLeaderEpoch(proposal.leaderEpoch())
            .setPartitionEpoch(proposal.partitionEpoch());
    for (IsrMember member : proposal.isr()) {
      partition
          .newIsrWithEpochs()
          .add(
              new BrokerState()
                  .setBrokerId(member.brokerId())
                  .setBrokerEpoch(member.brokerEpoch()));
    }
    return partition;
  }

  private static void completeAll(Map<LogId, Proposed> sent, AlterPartitionResponseData response) {
    Errors topLevelError = Errors.forCode(response.errorCode());
    Map<TopicPartitionId, AlterPartitionResponseData.PartitionData> parts = new LinkedHashMap<>();
    for (AlterPartitionResponseData.TopicData topic : response.topics()) {
      for (AlterPartitionResponseData.PartitionData part : topic.partitions()) {
        parts.put(new TopicPartitionId(topic.topicId(), part.partitionIndex()), part);
      }
    }
    for (Proposed proposed : sent.values()) {
      LogId id = proposed.proposal().id();
      AlterPartitionResponseData.PartitionData part =
          parts.get(new TopicPartitionId(id.topicId(), id.partition()));
      if (topLevelError != Errors.NONE || part == null) {
        proposed
            .reply()
            .onReply(
                topLevelError == Errors.NONE ? Errors.UNKNOWN_SERVER_ERROR : topLevelError, null);
      } else if (part.errorCode() != Errors.NONE.code()) {
        proposed.reply().onReply(Errors.forCode(part.errorCode()), null);
      } else {
        proposed
            .reply()
            .onReply(
                Errors.NONE,
                new CommittedIsr(part.leaderEpoch(), part.partitionEpoch(), part.isr()));
      }
    }
  }

  /** Identifies a partition in a response. */
  private record TopicPartitionId(Uuid topicId, int partition) {}
}
