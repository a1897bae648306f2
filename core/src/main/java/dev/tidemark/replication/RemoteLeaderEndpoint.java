package dev.tidemark.replication;

import dev.tidemark.config.ReplicationConfig;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Timers;
import dev.tidemark.freshness.LeaderChannel;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.field.ShardRouteField;
import dev.tidemark.replica.PolledLeader;
import dev.tidemark.replica.fetch.LeaderConnection;
import dev.tidemark.replica.fetch.ListOffsetsQuery;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/**
 * A connection to one leader broker's inter-broker listener. The address comes from the broker's
 * registration, and may change with a new registration. Owned by the data shard.
 */
final class RemoteLeaderEndpoint implements LeaderConnection, LeaderChannel {
  /**
   * Each request type uses a fixed version. That version is raised only one release after brokers
   * start to support the higher one.
   */
  static final short FETCH_VERSION = 18;

  static final short LIST_OFFSETS_VERSION = 9;
  private static final short OFFSET_FOR_LEADER_EPOCH_VERSION = 4;

  private final int brokerId;
  private final int leaderId;
  private final ShardRouteField route;
  private final MetadataView view;
  private final Dialer dialer;
  private final Timers timers;
  private final ReplicationConfig config;
  private @Nullable PeerConnection connection;
  private @Nullable Endpoint endpoint;

  RemoteLeaderEndpoint(
      int brokerId,
      int leaderId,
      ShardRouteField route,
      MetadataView view,
      Dialer dialer,
      Timers timers,
      ReplicationConfig config) {
    this.brokerId = brokerId;
    this.leaderId = leaderId;
    this.route = route;
    this.view = view;
    this.dialer = dialer;
    this.timers = timers;
    this.config = config;
  }

  @Override
  public void fetch(FetchRequestData request, FetchReply reply) {
    PeerConnection peer = connection();
    if (peer == null) {
      timers.schedule(0, () -> reply.onReply(Errors.BROKER_NOT_AVAILABLE, null));
      return;
    }
    route.addTo(request);
    peer.send(
        ApiKeys.FETCH,
        FETCH_VERSION,
        request,
        config.fetching().timeoutMs(),
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            reply.onReply(Errors.NONE, (FetchResponseData) response);
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            reply.onReply(failure.error(), null);
          }
        });
  }

  @Override
  public void fetchOffsetRange(ListOffsetsQuery query, OffsetsReply reply) {
    listOffset(
        query,
        ListOffsetsRequest.EARLIEST_TIMESTAMP,
        (startError, start) -> {
          if (startError != Errors.NONE) {
            reply.onReply(startError, -1, -1);
            return;
          }
          listOffset(
              query,
              ListOffsetsRequest.LATEST_TIMESTAMP,
              (error, end) ->
                  reply.onReply(
                      error, error == Errors.NONE ? start : -1, error == Errors.NONE ? end : -1));
        });
  }

  @Override
  public void fetchLogStart(
      ListOffsetsQuery query, int epoch, Consumer<@Nullable PolledLeader> reply) {
    listOffset(
        query,
        ListOffsetsRequest.EARLIEST_TIMESTAMP,
        (error, start) -> {
          PeerConnection peer = connection;
          if (error == Errors.NONE && peer != null) {
            fetchEpochEnd(peer, query, epoch, start, reply);
          } else {
            reply.accept(null);
          }
        });
  }

  private void fetchEpochEnd(
      PeerConnection peer,
      ListOffsetsQuery query,
      int epoch,
      long startOffset,
      Consumer<@Nullable PolledLeader> done) {
    var partition =
        new OffsetForLeaderPartition()
            .setPartition(query.id().partition())
            .setCurrentLeaderEpoch(query.leaderEpoch())
            .setLeaderEpoch(epoch);
    var request = new OffsetForLeaderEpochRequestData().setReplicaId(brokerId);
    request
        .topics()
        .add(
            new OffsetForLeaderTopic()
                .setTopic(query.id().topic())
                .setPartitions(List.of(partition)));
    peer.send(
        ApiKeys.OFFSET_FOR_LEADER_EPOCH,
        OFFSET_FOR_LEADER_EPOCH_VERSION,
        request,
        config.fetching().timeoutMs(),
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            var topics = ((OffsetForLeaderEpochResponseData) response).topics();
            done.accept(
                topics.stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .filter(one -> one.errorCode() == Errors.NONE.code())
                    .map(one ->
                        new PolledLeader(
                            startOffset,
                            new EpochEnd(one.leaderEpoch(), one.endOffset()),
                            PrivateField.FOLLOWER_MAY_RESTART.isIn(one)))
                    .findFirst()
                    .orElse(null));
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            done.accept(null);
          }
        });
  }

  /** Receives one offset. */
  @FunctionalInterface
  private interface OffsetReply {
    void onReply(Errors error, long offset);
  }

  private void listOffset(ListOffsetsQuery query, long timestamp, OffsetReply reply) {
    listOffset(
        query,
        new ListOffsetsPartition().setTimestamp(timestamp),
        found -> reply.onReply(Errors.forCode(found.errorCode()), found.offset()));
  }

  @Override
  public void fetchProducers(
      ListOffsetsQuery query, long offset, BiConsumer<Errors, byte[]> reply) {
    var partition = new ListOffsetsPartition().setTimestamp(ListOffsetsRequest.EARLIEST_TIMESTAMP);
    PrivateField.EARLIER_PRODUCERS.putLong(partition, offset);
    listOffset(
        query,
        partition,
        found ->
            reply.accept(
                Errors.forCode(found.errorCode()),
                PrivateField.EARLIER_PRODUCERS.entriesIn(found).array()));
  }

  private void listOffset(
      ListOffsetsQuery query,
      ListOffsetsPartition partition,
      Consumer<ListOffsetsPartitionResponse> done) {
    partition.setPartitionIndex(query.id().partition()).setCurrentLeaderEpoch(query.leaderEpoch());
    var topic =
        new ListOffsetsTopic().setName(query.id().topic()).setPartitions(List.of(partition));
    listOffsets(
        new ListOffsetsRequestData().setReplicaId(brokerId).setTopics(List.of(topic)),
        config.fetching().timeoutMs(),
        response -> done.accept(onlyPartitionOf(response)));
  }

  @Override
  public void listOffsets(
      ListOffsetsRequestData request,
      long timeoutMs,
      Consumer<@Nullable ListOffsetsResponseData> done) {
    PeerConnection peer = connection();
    if (peer == null) {
      timers.schedule(0, () -> done.accept(null));
      return;
    }
    peer.send(
        ApiKeys.LIST_OFFSETS,
        LIST_OFFSETS_VERSION,
        request,
        timeoutMs,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            done.accept((ListOffsetsResponseData) response);
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            done.accept(null);
          }
        });
  }

  private static ListOffsetsPartitionResponse onlyPartitionOf(
      @Nullable ListOffsetsResponseData response) {
    if (response != null
        && response.topics().size() == 1
        && response.topics().get(0).partitions().size() == 1) {
      return response.topics().get(0).partitions().get(0);
    }
    Errors error = response == null ? Errors.NETWORK_EXCEPTION : Errors.UNKNOWN_SERVER_ERROR;
    return new ListOffsetsPartitionResponse().setErrorCode(error.code()).setOffset(-1);
  }

  @Override
  public void drop() {
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }

  /** The connection to the leader's current address; null if that is unknown. */
  private @Nullable PeerConnection connection() {
    BrokerRegistration broker = view.image().cluster().broker(leaderId);
    Endpoint current = broker == null ? null : broker.listeners().get(config.listener());
    if (current == null || !current.equals(endpoint)) {
      drop();
      endpoint = current;
    }
    if (current != null && connection == null) {
      connection =
          new PeerConnection(
              dialer, timers, "broker-" + brokerId + "-fetcher", current.host(), current.port());
    }
    return connection;
  }
}
