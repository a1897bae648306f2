package dev.tidemark.sim.load;

import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.RecordResult.Served;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/**
 * Repeats each kind of read at each replica that must serve it, until it has been served there.
 * Other clients check what the reads return.
 */
public final class RequiredReads {
  private static final int TIMEOUT_MS = 1_000;
  private static final int RETRY_MS = 200;

  /** A follower can meet this bound with the read point that an earlier attempt has requested. */
  private static final long LOOSE_BOUND_MS = 1_500;

  private enum Kind {
    EVENTUAL,
    SESSION,
    BOUNDED,
    BY_LEASE,
    BY_ROUND,
    FETCH,
    EARLIEST,
    LATEST,
    BY_TIMESTAMP,
    MAX_TIMESTAMP;

    boolean isListOffsets() {
      return compareTo(EARLIEST) >= 0;
    }
  }

  private record Read(
      TopicPartition partition, ClusterNode node, Kind kind, boolean readCommitted) {
    @Override
    public String toString() {
      return "%s of %s on %s%s"
          .formatted(kind, partition, node.host(), readCommitted ? " under read_committed" : "");
    }
  }

  private final SimulatedCluster cluster;
  private final ClusterClient client;
  private final long roundTripsMs;
  private Set<Read> served = new HashSet<>();
  private final Map<Read, Long> retryAtNs = new HashMap<>();

  /** {@code roundTripsMs} is enough time for a follower to get a confirmed read point. */
  public RequiredReads(SimulatedCluster cluster, long roundTripsMs) {
    this.cluster = cluster;
    this.client = new ClusterClient(cluster, "inspector", "");
    this.roundTripsMs = roundTripsMs;
  }

  /** Requires all reads again. */
  public void reset() {
    served = new HashSet<>();
  }

  /**
   * Sends the reads that a replica still has to serve, and describes them.
   *
   * @param boundMs the topic's staleness bound; negative for none
   */
  public List<String> poll(TopicPartition partition, int nodeId, boolean isLeader, long boundMs) {
    ClusterNode node = cluster.node(nodeId);
    boolean waitsForProof =
        isLeader || node.config(SupportedConfigs.TIDEMARK_READ_WAIT_MS) >= roundTripsMs;
    List<String> unserved = new ArrayList<>();
    for (Kind kind : Kind.values()) {
      boolean needsProof =
          kind == Kind.BY_LEASE
              || kind == Kind.BY_ROUND
              || (boundMs >= 0 && boundMs < LOOSE_BOUND_MS);
      if ((kind.isListOffsets() && !isLeader) || (needsProof && !waitsForProof)) {
        continue;
      }
      for (boolean readCommitted : List.of(false, true)) {
        Read read = new Read(partition, node, kind, readCommitted);
        if (!served.contains(read)) {
          unserved.add(read.toString());
          attempt(read);
        }
      }
    }
    return unserved;
  }

  private void attempt(Read read) {
    if (!read.node.isReady() || client.nowNs() < retryAtNs.getOrDefault(read, Long.MIN_VALUE)) {
      return;
    }
    // A level read gets no result if its process ends.
    retryAfter(read, ClusterClient.TIMEOUT_MS);
    Set<Read> round = served;
    Consumer<Boolean> done =
        isServed -> {
          if (isServed) {
            round.add(read);
          }
          retryAfter(read, RETRY_MS);
        };
    client.execute(() -> send(read, done));
  }

  private void retryAfter(Read read, long delayMs) {
    retryAtNs.put(read, client.nowNs() + TimeUnit.MILLISECONDS.toNanos(delayMs));
  }

  private void send(Read read, Consumer<Boolean> done) {
    Consumer<@Nullable Served> end = result -> done.accept(result != null);
    switch (read.kind) {
      case EVENTUAL -> read(read, ContractRead.UNBOUNDED, null, end);
      case BOUNDED -> read(read, LOOSE_BOUND_MS, null, end);
      case BY_LEASE, BY_ROUND -> read(read, 0, null, end);
      case SESSION ->
          read(
              read,
              ContractRead.UNBOUNDED,
              null,
              first -> {
                if (first == null) {
                  done.accept(false);
                } else {
                  read(read, ContractRead.UNBOUNDED, first.position(), end);
                }
              });
      case FETCH -> fetch(read, done);
      case EARLIEST -> listOffsets(read, ListOffsetsRequest.EARLIEST_TIMESTAMP, done);
      case LATEST -> listOffsets(read, ListOffsetsRequest.LATEST_TIMESTAMP, done);
      case BY_TIMESTAMP -> listOffsets(read, 1, done);
      case MAX_TIMESTAMP -> listOffsets(read, ListOffsetsRequest.MAX_TIMESTAMP, done);
    }
  }

  private void read(
      Read read, long boundMs, @Nullable Position token, Consumer<@Nullable Served> then) {
    var request =
        new ContractRead(
            read.partition.topic(),
            read.partition.partition(),
            ContractRead.LATEST,
            1,
            boundMs,
            token,
            read.kind == Kind.BY_ROUND,
            read.readCommitted,
            TIMEOUT_MS);
    if (read.node.isReady()) {
      read.node.onDataShard(() ->
          read.node
              .records()
              .read(
                  request,
                  result ->
                      client.execute(
                          () -> then.accept(result instanceof Served one ? one : null))));
    }
  }

  private void fetch(Read read, Consumer<Boolean> done) {
    NodeInsight insight = read.node.insight();
    PartitionReplica replica =
        insight == null
            ? null
            : insight.replica(read.partition.topic(), read.partition.partition());
    if (replica == null) {
      done.accept(false);
      return;
    }
    long endOffset = read.readCommitted ? replica.lastStableOffset() : replica.highWatermark();
    long offset = Math.max(replica.log().logStartOffset(), endOffset - 1);
    var request =
        PartitionFetch.request(read.partition.topic(), read.partition.partition(), offset)
            .setIsolationLevel((byte) (read.readCommitted ? 1 : 0))
            .setMaxBytes(1);
    client.callOnNewConnection(
        read.node.id(),
        ApiKeys.FETCH,
        PartitionFetch.VERSION,
        request,
        TIMEOUT_MS,
        response -> {
          var data = PartitionFetch.data(response);
          done.accept(
              data != null
                  && data.errorCode() == Errors.NONE.code()
                  && data.preferredReadReplica() < 0
                  && (offset >= endOffset || FetchResponse.recordsSize(data) > 0));
        });
  }

  private void listOffsets(Read read, long timestamp, Consumer<Boolean> done) {
    var partition =
        new ListOffsetsRequestData.ListOffsetsPartition()
            .setPartitionIndex(read.partition.partition())
            .setTimestamp(timestamp);
    var topic =
        new ListOffsetsRequestData.ListOffsetsTopic()
            .setName(read.partition.topic())
            .setPartitions(List.of(partition));
    var request =
        new ListOffsetsRequestData()
            .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
            .setIsolationLevel((byte) (read.readCommitted ? 1 : 0))
            .setTopics(List.of(topic));
    ApiKeys api = ApiKeys.LIST_OFFSETS;
    client.callOnNewConnection(
        read.node.id(),
        api,
        api.latestVersion(false),
        request,
        TIMEOUT_MS,
        response -> done.accept(!ResponseErrors.any(response)));
  }
}
