package dev.tidemark.sim.load;

import dev.tidemark.node.NodeInsight;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.ShareHistory;
import dev.tidemark.sim.load.HeldRecords.Ack;
import dev.tidemark.virtual.SeededRandomness;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A share consumer's sessions with one broker. It accepts, releases, rejects, renews, stalls and
 * crashes.
 */
final class ShareReads {
  private static final int MAX_PAUSE_MS = 500;
  private static final int MAX_WAIT_MS = 500;
  private static final int FINAL_EPOCH = -1;
  private static final Set<Errors> SESSION_ERRORS = EnumSet.of(Errors.SHARE_SESSION_NOT_FOUND);
  private static final Set<Errors> FETCH_ERRORS =
      EnumSet.of(
          Errors.NONE,
          Errors.NOT_LEADER_OR_FOLLOWER,
          Errors.UNKNOWN_TOPIC_ID,
          Errors.UNKNOWN_TOPIC_OR_PARTITION,
          Errors.KAFKA_STORAGE_ERROR);

  /** Kafka answers INVALID_REQUEST for offsets that a new leader has not delivered yet. */
  private static final Set<Errors> ACK_ERRORS =
      EnumSet.of(Errors.INVALID_RECORD_STATE, Errors.INVALID_REQUEST, Errors.REQUEST_TIMED_OUT);

  private final ClusterClient client;
  private final ClusterNode node;
  private final String member;
  private final ShareHistory history;
  private final BooleanSupplier isAssigned;
  private final SeededRandomness randomness;
  private final HeldRecords held;
  private Set<Integer> inSession = Set.of();
  private int sessions;
  private int epoch;
  private boolean quiet;

  private record Term(PartitionReplica role, int leaderEpoch) {}

  /** A request in flight, with the leader's term of each partition when it was sent. */
  private record Sent(long atMs, List<Optional<Term>> terms, List<Ack> acks) {}

  ShareReads(
      ClusterClient client,
      ClusterNode node,
      String member,
      ShareHistory history,
      BooleanSupplier isAssigned) {
    this.client = client;
    this.node = node;
    this.member = member;
    this.history = history;
    this.isAssigned = isAssigned;
    this.randomness = client.randomness().fork(node.host());
    this.held = new HeldRecords(history, randomness);
    client.execute(this::later);
  }

  void quiesce() {
    quiet = true;
  }

  private boolean misbehaves(int percent) {
    return !quiet && randomness.chance(percent);
  }

  private void later() {
    int maxPauseMs = quiet && !held.isEmpty() ? 1 : MAX_PAUSE_MS;
    client.after(
        1
            + randomness.nextInt(
                !held.isEmpty() && misbehaves(1)
                    ? Math.min(5_000, 2 * history.group().lockMs())
                    : maxPauseMs),
        this::step);
  }

  private void step() {
    Set<Integer> wanted = new TreeSet<>();
    for (int partition = 0; partition < history.group().partitions(); partition++) {
      Integer leader = client.leaderOf(partition);
      if (leader == null) {
        client.refresh();
      } else if (leader == node.id() && isAssigned.getAsBoolean()) {
        wanted.add(partition);
      }
    }
    if (epoch == 0 && wanted.isEmpty()) {
      later();
    } else if (epoch > 0 && misbehaves(1)) {
      client.disconnect(node.id());
      endSession();
    } else if (epoch > 0 && (wanted.isEmpty() || misbehaves(2))) {
      acknowledge(FINAL_EPOCH, randomness.chance(50) ? held.decide(quiet) : List.of(), false);
    } else if (!held.isEmpty() && misbehaves(20)) {
      boolean renews = randomness.chance(40);
      acknowledge(epoch, renews ? held.renew() : held.decide(false), renews);
    } else {
      fetch(wanted);
    }
  }

  private void endSession() {
    sessions++;
    epoch = 0;
    inSession = Set.of();
    held.clear();
    client.refresh();
    later();
  }

  private void fetch(Set<Integer> wanted) {
    Sent sent = sending(held.decide(quiet));
    int version = client.anyVersion(ApiKeys.SHARE_FETCH);
    var topic = new FetchTopic().setTopicId(client.topicId());
    for (int partition = 0; partition < history.group().partitions(); partition++) {
      var batches =
          acksOf(sent, partition)
              .map(ack ->
                  new ShareFetchRequestData.AcknowledgementBatch()
                      .setFirstOffset(ack.first())
                      .setLastOffset(ack.last())
                      .setAcknowledgeTypes(ack.types()))
              .toList();
      if (!batches.isEmpty() || (wanted.contains(partition) && !inSession.contains(partition))) {
        topic
            .partitions()
            .add(
                new FetchPartition()
                    .setPartitionIndex(partition)
                    .setAcknowledgementBatches(batches));
      }
    }
    var request =
        new ShareFetchRequestData()
            .setGroupId(history.group().id())
            .setMemberId(member)
            .setShareSessionEpoch(epoch)
            .setMaxWaitMs(MAX_WAIT_MS)
            .setMinBytes(misbehaves(10) ? randomness.nextInt(5_000) : 1)
            .setMaxBytes(misbehaves(10) ? 1 + randomness.nextInt(2_000) : 1 << 20)
            .setMaxRecords(misbehaves(30) ? 1 + randomness.nextInt(30) : 500)
            .setBatchSize(1 + randomness.nextInt(100))
            .setShareAcquireMode((byte) (version > 1 && misbehaves(30) ? 1 : 0))
            .setForgottenTopicsData(
                List.of(
                    new ForgottenTopic()
                        .setTopicId(client.topicId())
                        .setPartitions(
                            inSession.stream().filter(one -> !wanted.contains(one)).toList())));
    request.topics().add(topic);
    inSession = wanted;
    client.call(
        node.id(),
        ApiKeys.SHARE_FETCH,
        version,
        request,
        response -> {
          if (response instanceof ShareFetchResponseData result
              && isAlive(sent, result.errorCode())) {
            result
                .responses()
                .forEach(one -> one.partitions().forEach(data -> onFetched(sent, data)));
            later();
          } else {
            endSession();
          }
        });
  }

  private void onFetched(Sent sent, ShareFetchResponseData.PartitionData data) {
    onAcknowledged(sent, data.partitionIndex(), data.acknowledgeErrorCode());
    if (data.errorCode() != Errors.NONE.code()) {
      // A small heap has room for fewer offsets in flight than one partition may have.
      if (data.errorCode() != Errors.REPLICA_NOT_AVAILABLE.code() || !node.hasSmallHeap()) {
        requireOneOf(FETCH_ERRORS, data.errorCode(), data.errorMessage());
      }
      client.refresh();
    } else if (!data.acquiredRecords().isEmpty()) {
      if (!client.wasSentByLeader(node.id(), history.termsOf(data.partitionIndex()), 0)) {
        history.violation(
            Invariant.ANSWER_UNDER_LEASE,
            "node %d delivered records after its lease had expired".formatted(node.id()));
      }
      held.add(call(sent, data.partitionIndex()), data);
    }
  }

  private void acknowledge(int sentEpoch, List<Ack> acks, boolean renews) {
    Sent sent = sending(acks);
    var topic = new AcknowledgeTopic().setTopicId(client.topicId());
    for (int partition = 0; partition < history.group().partitions(); partition++) {
      var batches =
          acksOf(sent, partition)
              .map(ack ->
                  new ShareAcknowledgeRequestData.AcknowledgementBatch()
                      .setFirstOffset(ack.first())
                      .setLastOffset(ack.last())
                      .setAcknowledgeTypes(ack.types()))
              .toList();
      if (!batches.isEmpty()) {
        topic
            .partitions()
            .add(
                new AcknowledgePartition()
                    .setPartitionIndex(partition)
                    .setAcknowledgementBatches(batches));
      }
    }
    var request =
        new ShareAcknowledgeRequestData()
            .setGroupId(history.group().id())
            .setMemberId(member)
            .setShareSessionEpoch(sentEpoch)
            .setIsRenewAck(renews);
    request.topics().add(topic);
    client.call(
        node.id(),
        ApiKeys.SHARE_ACKNOWLEDGE,
        renews ? 2 : client.anyVersion(ApiKeys.SHARE_ACKNOWLEDGE),
        request,
        response -> {
          boolean continues = false;
          if (response instanceof ShareAcknowledgeResponseData result
              && isAlive(sent, result.errorCode())) {
            result
                .responses()
                .forEach(one ->
                    one.partitions()
                        .forEach(
                            data -> onAcknowledged(sent, data.partitionIndex(), data.errorCode())));
            continues = sentEpoch != FINAL_EPOCH;
          }
          if (continues) {
            later();
          } else {
            endSession();
          }
        });
  }

  private static Stream<Ack> acksOf(Sent sent, int partition) {
    return sent.acks.stream().filter(ack -> ack.partition() == partition);
  }

  private void onAcknowledged(Sent sent, int partition, short error) {
    if (error == Errors.NONE.code()) {
      ShareHistory.Call call = call(sent, partition);
      acksOf(sent, partition)
          .forEach(ack ->
              ack.decisions()
                  .forEach(
                      (offset, type) -> history.onAcknowledged(call, partition, offset, type)));
    } else if (!ACK_ERRORS.contains(Errors.forCode(error))) {
      requireOneOf(FETCH_ERRORS, error, null);
    }
  }

  private boolean isAlive(Sent sent, short error) {
    if (error == Errors.NONE.code()) {
      history.onAlive(call(sent, 0));
      epoch++;
    } else if (error != Errors.INVALID_SHARE_SESSION_EPOCH.code()
        || sessions == 0) { // a late request of an earlier session may have replaced this one
      requireOneOf(SESSION_ERRORS, error, null);
    }
    return error == Errors.NONE.code();
  }

  private void requireOneOf(Set<Errors> allowed, short error, @Nullable String message) {
    if (!allowed.contains(Errors.forCode(error))) {
      history.violation(
          Invariant.WRONG_ERROR,
          "%s got %s from node %d: %s"
              .formatted(member, Errors.forCode(error), node.id(), message));
    }
  }

  private Sent sending(List<Ack> acks) {
    return new Sent(
        history.nowMs(),
        IntStream.range(0, history.group().partitions()).mapToObj(this::termOf).toList(),
        acks);
  }

  private ShareHistory.Call call(Sent sent, int partition) {
    Optional<Term> term =
        termOf(partition).filter(now -> sent.terms.get(partition).equals(Optional.of(now)));
    return new ShareHistory.Call(
        "%s in session %d with node %d".formatted(member, sessions, node.id()),
        sent.atMs,
        term.orElse(null));
  }

  /** Empty also after an injected exception, which may close a share partition within an epoch. */
  private Optional<Term> termOf(int partition) {
    NodeInsight insight = node.insight();
    PartitionReplica role =
        insight == null || node.machine().hasThrown()
            ? null
            : insight.replica(client.topic(), partition);
    return Optional.ofNullable(role).map(found -> new Term(found, found.leaderEpoch()));
  }
}
