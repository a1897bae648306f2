package dev.tidemark.cli.dev;

import dev.tidemark.replica.FetchHold;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.server.node.BrokerProcess;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Controls one replica of a development broker. Calls block. */
record DevReplica(BrokerProcess broker, TopicPartition partition) {
  /**
   * How long a step waits for its Fetch. A leader without new data delays the response, and the
   * step must end rather than pick up a record written much later.
   */
  private static final long STEP_TIMEOUT_MS = 2_000;

  private static final long POLL_MS = 20;

  void hold(FetchHold hold) throws IOException, InterruptedException {
    change(PartitionFollower.class, "a follower", follower -> follower.hold(hold));
  }

  /** Lets a follower send one Fetch request and apply its response. */
  void step() throws IOException, InterruptedException {
    hold(FetchHold.ONE_FETCH);
    for (long waitedMs = 0; waitedMs < STEP_TIMEOUT_MS && isStepping(); waitedMs += POLL_MS) {
      Thread.sleep(POLL_MS);
    }
    hold(FetchHold.HELD);
  }

  private boolean isStepping() throws IOException, InterruptedException {
    return broker.query(node ->
        node.replica(partition.topic(), partition.partition()) instanceof PartitionFollower follower
            && follower.hold() == FetchHold.ONE_FETCH);
  }

  void keepLaggards(boolean keep) throws IOException, InterruptedException {
    change(
        PartitionLeader.class,
        "the leader",
        leader -> {
          leader.keepLaggards(keep);
          leader.checkIsr();
        });
  }

  /** Sends a real request that is stamped with {@code leaderEpoch}, and returns its error. */
  Errors probe(int leaderEpoch) throws IOException {
    OffsetForLeaderEpochRequestData request =
        new OffsetForLeaderEpochRequestData().setReplicaId(-1);
    request
        .topics()
        .add(
            new OffsetForLeaderTopic()
                .setTopic(partition.topic())
                .setPartitions(
                    List.of(
                        new OffsetForLeaderPartition()
                            .setPartition(partition.partition())
                            .setCurrentLeaderEpoch(leaderEpoch))));
    var response =
        (OffsetForLeaderEpochResponseData)
            broker
                .callers()
                .brokers()
                .call("127.0.0.1", broker.port(), request, request.highestSupportedVersion());
    return Errors.forCode(
        response.topics().find(partition.topic()).partitions().get(0).errorCode());
  }

  private <T> void change(Class<T> role, String roleName, Consumer<T> action)
      throws IOException, InterruptedException {
    boolean found =
        broker.query(node -> {
          Optional<T> replica =
              Optional.ofNullable(node.replica(partition.topic(), partition.partition()))
                  .filter(role::isInstance)
                  .map(role::cast);
          replica.ifPresent(action);
          return replica.isPresent();
        });
    if (!found) {
      throw DevActions.rejected(
          "That broker is not " + roleName + " of " + partition + " now. Choose another one.");
    }
  }
}
