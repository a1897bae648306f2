package dev.tidemark.share;

import dev.tidemark.group.Detour;
import dev.tidemark.group.ShareCoordination;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.peer.BrokerQueues;
import dev.tidemark.peer.InterBroker;
import dev.tidemark.topic.AutoTopicCreation;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.share.persister.PartitionData;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes each {@link StateCall} to its share coordinator, here or on another broker. Owned by shard
 * 0.
 */
final class ShareStateClient {
  private static final Logger LOG = LoggerFactory.getLogger(ShareStateClient.class);
  private static final String TOPIC = Topic.SHARE_GROUP_STATE_TOPIC_NAME;
  private static final long WARNING_INTERVAL_MS = 60_000;

  private final InterBroker peers;
  private final ShareCoordination local;
  private final PartitionRouter router;
  private final AutoTopicCreation creation;
  private final BrokerQueues<Pending> queues;
  private long nextWarningMs = Long.MIN_VALUE;

  private record Pending(StateCall call, String key, Consumer<PartitionData> done) {}

  ShareStateClient(
      InterBroker peers,
      ShareCoordination local,
      PartitionRouter router,
      AutoTopicCreation creation) {
    this.peers = peers;
    this.local = local;
    this.router = router;
    this.creation = creation;
    this.queues = new BrokerQueues<>(peers, "shares", new Requests());
  }

  /** Makes one attempt, which may have taken effect even if it fails. */
  void send(StateCall call, Consumer<PartitionData> done) {
    TopicImage topic = peers.view().image().topics().getTopic(TOPIC);
    if (topic == null) {
      creation.createWithinLimit(List.of(TOPIC), () -> done.accept(unavailable(call)));
      return;
    }
    String key = call.key();
    int index = Utils.abs(key.hashCode()) % topic.partitions().size();
    PartitionRegistration partition = topic.partitions().get(index);
    if (partition == null || !partition.hasLeader()) {
      done.accept(unavailable(call));
    } else if (partition.leader == peers.nodeId()) {
      callLocally(call, index, done);
    } else {
      queues.add(partition, new Pending(call, key, done));
    }
  }

  /**
   * Calls back, at once or later, with whether no successor has served a coordinator's partition.
   */
  void prove(String topic, int index, Consumer<Boolean> done) {
    router.prove(new TopicPartition(topic, index), done);
  }

  boolean mayServe(String topic, int index) {
    return router.mayServe(new TopicPartition(topic, index));
  }

  private void callLocally(StateCall call, int index, Consumer<PartitionData> done) {
    Detour.whenComplete(
        peers.shard(),
        local.handle(StateCall.request(List.of(call))),
        (response, failure) -> {
          Consumer<Boolean> respond =
              isValid ->
                  done.accept(
                      isValid
                          ? StateCall.results(call.api(), response).apply(call)
                          : unavailable(call));
          // A write is committed by now. A read may miss what a successor has stored.
          if (failure != null || call.api() == StateCall.Api.WRITE) {
            respond.accept(failure == null);
          } else {
            prove(TOPIC, index, respond);
          }
        });
  }

  private static PartitionData unavailable(StateCall call) {
    return call.failed(
        Errors.COORDINATOR_NOT_AVAILABLE,
        "The share coordinator is not available. Check the partitions of " + TOPIC + ".");
  }

  private void warnIfDenied(PartitionData result) {
    long nowMs = peers.shard().clock().monotonicMs();
    if (result.errorCode() == Errors.CLUSTER_AUTHORIZATION_FAILED.code()
        && nowMs >= nextWarningMs) {
      nextWarningMs = nowMs + WARNING_INTERVAL_MS;
      LOG.warn(
          "Share groups are stalled: this broker's principal needs ClusterAction on the cluster");
    }
  }

  void stop() {
    queues.stop();
  }

  private final class Requests implements BrokerQueues.Codec<Pending> {
    @Override
    public ApiMessage request(List<Pending> batch) {
      return StateCall.request(batch.stream().map(Pending::call).toList());
    }

    @Override
    public short version(ApiKeys api) {
      // Version 1 adds the count of finished records.
      return (short)
          (api == ApiKeys.WRITE_SHARE_GROUP_STATE || api == ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY
              ? 1
              : 0);
    }

    @Override
    public void onResponse(List<Pending> batch, @Nullable ApiMessage response) {
      Function<StateCall, PartitionData> results =
          response == null
              ? ShareStateClient::unavailable
              : StateCall.results(batch.get(0).call.api(), response);
      for (Pending one : batch) {
        PartitionData result = results.apply(one.call);
        warnIfDenied(result);
        one.done.accept(result);
      }
    }

    @Override
    public Object key(Pending one) {
      return one.key;
    }

    @Override
    public boolean canShareRequest(Pending first, Pending one) {
      return first.call.api() == one.call.api();
    }

    @Override
    public Object owner(Pending one) {
      return one.call.group();
    }
  }
}
