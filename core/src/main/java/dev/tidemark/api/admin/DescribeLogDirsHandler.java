package dev.tidemark.api.admin;

import dev.tidemark.env.Timers;
import dev.tidemark.logdir.LogDirStatus;
import dev.tidemark.logdir.VolumeQueries;
import dev.tidemark.logdir.WaitingCopy;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.partition.move.LogDirMoveAccess;
import dev.tidemark.partition.move.LogDirMoveAccess.FutureReplica;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.partition.request.ReplicaSize;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.shard.ShardCalls;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.Errors;

/**
 * DescribeLogDirs: the log directories, the free space on their volumes, and the sizes of their
 * partitions (KIP-113, KIP-827). The volumes are queried in the background.
 */
public final class DescribeLogDirsHandler implements RequestHandler {
  private final PartitionRouter router;
  private final Supplier<List<LogDirStatus>> dirs;
  private final ShardCalls<LogDirMoveAccess> moves;
  private final Timers timers;

  public DescribeLogDirsHandler(
      PartitionRouter router,
      Supplier<List<LogDirStatus>> dirs,
      ShardCalls<LogDirMoveAccess> moves,
      Timers timers) {
    this.moves = moves;
    this.router = router;
    this.dirs = dirs;
    this.timers = timers;
  }

  @Override
  public void handle(Request request) {
    BiPredicate<String, Integer> requested =
        requested(request.data(DescribeLogDirsRequestData.class));
    router.replicaSizes(
        id -> requested.test(id.topic(), id.partition()),
        replicas ->
            moves.<List<FutureReplica>>gather(
                (owner, done) -> done.accept(owner.futureReplicas()),
                all ->
                    request.runOrDefer(
                        replicas.size(),
                        () ->
                            respond(
                                request,
                                requested,
                                replicas,
                                all.stream().flatMap(List::stream).toList())),
                request::onHandlerFailure),
        request::onHandlerFailure);
  }

  private void respond(
      Request request,
      BiPredicate<String, Integer> requested,
      List<ReplicaSize> replicas,
      List<FutureReplica> futures) {
    List<LogDirStatus> all = dirs.get();
    boolean withClosedBytes =
        PrivateField.CLOSED_BYTES.isIn(request.data(DescribeLogDirsRequestData.class));
    DescribeLogDirsResponseData response = new DescribeLogDirsResponseData();
    for (LogDirStatus dir : all) {
      DescribeLogDirsResult result = new DescribeLogDirsResult().setLogDir(dir.directory().path());
      if (dir.online()) {
        result.setTopics(topics(dir, requested, replicas, futures, withClosedBytes));
        if (PrivateField.WAITING_COPIES.isIn(request.data(DescribeLogDirsRequestData.class))) {
          WaitingCopy.putAll(dir.waitingCopies(), result);
        }
      } else {
        result.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
      }
      response.results().add(result);
    }
    VolumeQueries queries =
        new VolumeQueries(
            timers, () -> request.runOrDefer(replicas.size(), () -> request.respond(response)));
    if (PrivateField.STRAYS.isIn(request.data(DescribeLogDirsRequestData.class))) {
      queries.includeStrays();
    }
    for (int i = 0; i < all.size(); i++) {
      queries.query(all.get(i), response.results().get(i));
    }
    queries.onAllStarted();
  }

  /**
   * Returns a filter for the requested partitions. Its map is keyed by topic name alone, since
   * HashMap handles hash collisions efficiently for strings, but not for topic-partition pairs.
   */
  private static BiPredicate<String, Integer> requested(DescribeLogDirsRequestData data) {
    if (data.topics() == null) {
      return (topic, partition) -> true;
    }
    Map<String, Set<Integer>> requested = new HashMap<>();
    for (DescribableLogDirTopic topic : data.topics()) {
      requested.computeIfAbsent(topic.topic(), name -> new HashSet<>()).addAll(topic.partitions());
    }
    return (topic, partition) -> requested.getOrDefault(topic, Set.of()).contains(partition);
  }

  private List<DescribeLogDirsTopic> topics(
      LogDirStatus dir,
      BiPredicate<String, Integer> requested,
      List<ReplicaSize> replicas,
      List<FutureReplica> futures,
      boolean withClosedBytes) {
    List<DescribeLogDirsTopic> topics = new ArrayList<>();
    for (ReplicaSize replica : replicas) {
      if (dir.holds().test(replica.id())) {
        DescribeLogDirsPartition partition = describe(replica);
        if (withClosedBytes) {
          PrivateField.CLOSED_BYTES.putLong(partition, replica.closedBytes());
        }
        lastOf(topics, replica.id().topic()).partitions().add(partition);
      }
    }
    for (FutureReplica future : futures) {
      if (future.path().equals(dir.directory().path())
          && requested.test(future.topic(), future.partition())) {
        lastOf(topics, future.topic()).partitions().add(describe(future));
      }
    }
    return topics;
  }

  private static DescribeLogDirsPartition describe(FutureReplica future) {
    return new DescribeLogDirsPartition()
        .setPartitionIndex(future.partition())
        .setPartitionSize(future.sizeInBytes())
        .setOffsetLag(future.offsetLag())
        .setIsFutureKey(true);
  }

  /**
   * Returns the topic's entry, adding it if needed. Only the last entry is checked, because the
   * partitions arrive grouped by topic.
   */
  private static DescribeLogDirsTopic lastOf(List<DescribeLogDirsTopic> topics, String name) {
    if (topics.isEmpty() || !topics.get(topics.size() - 1).name().equals(name)) {
      topics.add(new DescribeLogDirsTopic().setName(name));
    }
    return topics.get(topics.size() - 1);
  }

  private static DescribeLogDirsPartition describe(ReplicaSize replica) {
    return new DescribeLogDirsPartition()
        .setPartitionIndex(replica.id().partition())
        .setPartitionSize(replica.sizeInBytes())
        .setOffsetLag(replica.offsetLag())
        .setIsFutureKey(false);
  }
}
