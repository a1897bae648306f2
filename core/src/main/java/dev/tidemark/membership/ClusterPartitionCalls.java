package dev.tidemark.membership;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Reply;
import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.protocol.field.RenewedLeadership;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.message.AssignReplicasToDirsRequestData;
import org.apache.kafka.common.message.AssignReplicasToDirsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends {@link LedPartitionCalls} to the active controller, and replies once the local metadata
 * shows the change. Owned by the data shard.
 */
public final class ClusterPartitionCalls implements LedPartitionCalls, MetadataListener {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterPartitionCalls.class);
  private static final long TIMEOUT_MS = 5_000;

  private final int nodeId;
  private final LongSupplier ownEpoch;
  private final MetadataView view;
  private final ControllerChannel channel;
  private final List<Accepted<?>> accepted = new ArrayList<>(0);

  /**
   * A change that the controller has accepted, and the test for whether the local metadata shows
   * it.
   */
  private record Accepted<T>(
      LogId id,
      Predicate<PartitionRegistration> shown,
      Function<PartitionRegistration, T> result,
      Reply<T> reply) {}

  public ClusterPartitionCalls(
      int nodeId, LongSupplier ownEpoch, MetadataView view, ControllerChannel channel) {
    this.nodeId = nodeId;
    this.ownEpoch = ownEpoch;
    this.view = view;
    this.channel = channel;
    view.addListener(this);
  }

  @Override
  public void renew(LogId id, Reply<Integer> reply) {
    renew(id, true, reply);
  }

  @Override
  public void renewAfterLoss(LogId id, Reply<Integer> reply) {
    renew(id, false, reply);
  }

  /**
   * Requests a new leader epoch. The reply is the next leader epoch, in which the partition may
   * have another leader or none.
   */
  private void renew(LogId id, boolean isIntact, Reply<Integer> reply) {
    PartitionRegistration state = state(id);
    if (state == null || state.leader != nodeId) {
      reply.fail(new NotLeaderOrFollowerException(id + " is not led by this broker"));
      return;
    }
    int before = state.leaderEpoch;
    send(
        ApiKeys.ALTER_PARTITION,
        renewal(id, state, isIntact),
        response -> errorOf((AlterPartitionResponseData) response),
        new Accepted<>(
            id, current -> current.leaderEpoch > before, current -> current.leaderEpoch, reply));
  }

  @Override
  public void withdraw(Map<LogId, WithdrawalRequest> replicas, Consumer<List<LogId>> onComplete) {
    List<LogId> ids = List.copyOf(replicas.keySet());
    AlterPartitionRequestData request =
        new AlterPartitionRequestData().setBrokerId(nodeId).setBrokerEpoch(ownEpoch.getAsLong());
    replicas.forEach((id, withdrawal) -> {
      AlterPartitionRequestData.TopicData topic =
          renewal(id, requireNonNull(state(id)), withdrawal.mayBeIntact()).topics().get(0);
      AlterPartitionRequestData.PartitionData partition = topic.partitions().get(0);
      partition.setLeaderEpoch(withdrawal.fetchedEpoch()).setNewIsrWithEpochs(List.of());
      if (!withdrawal.isolatedPeers().isEmpty()) {
        RenewedLeadership.putIsolatedPeers(partition, withdrawal.isolatedPeers());
      }
      request.topics().add(topic);
    });
    channel.send(
        ApiKeys.ALTER_PARTITION,
        request,
        TIMEOUT_MS,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            onComplete.accept(irreplaceable(ids, (AlterPartitionResponseData) response));
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            LOG.debug("Failed to withdraw {} replicas: {}", ids.size(), failure);
            onComplete.accept(List.of());
          }
        });
  }

  /**
   * Returns the replicas whose withdrawal was rejected because no other replica may lead. The
   * response has one topic entry per replica, in the order of the request.
   */
  private static List<LogId> irreplaceable(List<LogId> ids, AlterPartitionResponseData response) {
    short noOtherLeader = Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE.code();
    return IntStream.range(0, response.topics().size())
        .filter(i -> response.topics().get(i).partitions().get(0).errorCode() == noOtherLeader)
        .mapToObj(ids::get)
        .toList();
  }

  private AlterPartitionRequestData renewal(
      LogId id, PartitionRegistration state, boolean isIntact) {
    AlterPartitionRequestData.PartitionData partition =
        RenewedLeadership.mark(
            new AlterPartitionRequestData.PartitionData()
                .setPartitionIndex(id.partition())
                .setLeaderEpoch(state.leaderEpoch)
                .setPartitionEpoch(state.partitionEpoch)
                .setNewIsrWithEpochs(
                    List.of(
                        new AlterPartitionRequestData.BrokerState()
                            .setBrokerId(nodeId)
                            .setBrokerEpoch(ownEpoch.getAsLong()))));
    if (isIntact) {
      RenewedLeadership.markIntact(partition);
    }
    return new AlterPartitionRequestData()
        .setBrokerId(nodeId)
        .setBrokerEpoch(ownEpoch.getAsLong())
        .setTopics(
            List.of(
                new AlterPartitionRequestData.TopicData()
                    .setTopicId(id.topicId())
                    .setPartitions(List.of(partition))));
  }

  private static Errors errorOf(AlterPartitionResponseData response) {
    if (response.errorCode() != Errors.NONE.code()) {
      return Errors.forCode(response.errorCode());
    }
    return response.topics().isEmpty() || response.topics().get(0).partitions().isEmpty()
        ? Errors.UNKNOWN_SERVER_ERROR
        : Errors.forCode(response.topics().get(0).partitions().get(0).errorCode());
  }

  @Override
  public void assign(LogId id, Uuid directoryId, Reply<Uuid> reply) {
    send(
        ApiKeys.ASSIGN_REPLICAS_TO_DIRS,
        assignment(id, directoryId),
        response -> errorOf((AssignReplicasToDirsResponseData) response),
        new Accepted<>(id, current -> isIn(current, directoryId), current -> directoryId, reply));
  }

  private boolean isIn(PartitionRegistration state, Uuid directoryId) {
    return Replicas.contains(state.replicas, nodeId) && state.directory(nodeId).equals(directoryId);
  }

  private AssignReplicasToDirsRequestData assignment(LogId id, Uuid directoryId) {
    return new AssignReplicasToDirsRequestData()
        .setBrokerId(nodeId)
        .setBrokerEpoch(ownEpoch.getAsLong())
        .setDirectories(
            List.of(
                new AssignReplicasToDirsRequestData.DirectoryData()
                    .setId(directoryId)
                    .setTopics(
                        List.of(
                            new AssignReplicasToDirsRequestData.TopicData()
                                .setTopicId(id.topicId())
                                .setPartitions(
                                    List.of(
                                        new AssignReplicasToDirsRequestData.PartitionData()
                                            .setPartitionIndex(id.partition())))))));
  }

  private static Errors errorOf(AssignReplicasToDirsResponseData response) {
    if (response.errorCode() != Errors.NONE.code()) {
      return Errors.forCode(response.errorCode());
    }
    return response.directories().isEmpty()
            || response.directories().get(0).topics().isEmpty()
            || response.directories().get(0).topics().get(0).partitions().isEmpty()
        ? Errors.UNKNOWN_SERVER_ERROR
        : Errors.forCode(
            response.directories().get(0).topics().get(0).partitions().get(0).errorCode());
  }

  private void send(
      ApiKeys api, ApiMessage request, Function<ApiMessage, Errors> error, Accepted<?> next) {
    channel.send(
        api,
        request,
        TIMEOUT_MS,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            Errors result = error.apply(response);
            if (result != Errors.NONE) {
              next.reply().fail(result.exception());
            } else if (!tryComplete(next)) {
              accepted.add(next);
            }
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            next.reply().fail(new NetworkException("The controller is unreachable: " + failure));
          }
        });
  }

  private @Nullable PartitionRegistration state(LogId id) {
    return view.partition(id.topicId(), id.partition());
  }

  /** Completes the change if the local metadata shows it; returns false otherwise. */
  private <T> boolean tryComplete(Accepted<T> one) {
    PartitionRegistration state = state(one.id());
    if (state == null) {
      one.reply()
          .fail(new NotLeaderOrFollowerException(one.id() + " is no longer in the metadata"));
    } else if (one.shown().test(state)) {
      one.reply().succeed(one.result().apply(state));
    } else {
      return false;
    }
    return true;
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    if (!accepted.isEmpty() && delta.topicsDelta() != null) {
      List<Accepted<?>> all = List.copyOf(accepted);
      accepted.clear();
      for (Accepted<?> one : all) {
        if (!tryComplete(one)) {
          accepted.add(one);
        }
      }
    }
  }
}
