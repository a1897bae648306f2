package dev.tidemark.testkit.engine;

import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.testkit.ApiTraffic;
import dev.tidemark.testkit.GroupState;
import dev.tidemark.testkit.LostTail;
import dev.tidemark.testkit.StoredRecord;
import dev.tidemark.testkit.spi.EngineNode;
import dev.tidemark.testkit.spi.Interception;
import dev.tidemark.testkit.spi.KnownPartition;
import dev.tidemark.testkit.spi.LinkState;
import dev.tidemark.testkit.spi.TransactionIndex;
import dev.tidemark.testkit.spi.WithContent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/** A broker or controller that runs in this process. */
final class EmbeddedNode implements EngineNode {
  private static final long TIMEOUT_MS = 10_000;

  private final BrokerProcess process;
  private final NodeHooks hooks;
  private volatile @Nullable Freeze freeze;

  EmbeddedNode(BrokerProcess process, NodeHooks hooks) {
    this.process = process;
    this.hooks = hooks;
  }

  @Override
  public int port() {
    return process.port();
  }

  @Override
  public int httpPort() {
    return process.httpPort();
  }

  @Override
  public int schemasPort() {
    return process.schemasPort();
  }

  @Override
  public void leave() throws IOException, InterruptedException {
    process.controlledShutdown();
  }

  @Override
  public void stop() throws IOException, InterruptedException {
    wake();
    process.stop();
  }

  @Override
  public void crash() {
    process.crash();
    wake();
  }

  @Override
  public void kill() throws IOException, InterruptedException {
    crash();
    process.kill();
  }

  @Override
  public void freeze() throws InterruptedException {
    if (freeze == null) {
      freeze = Freeze.of(hooks.shards());
    }
  }

  @Override
  public void wake() {
    Freeze frozen = freeze;
    freeze = null;
    if (frozen != null) {
      frozen.end();
    }
  }

  @Override
  public boolean isFrozen() {
    return freeze != null;
  }

  // ---- links and requests

  @Override
  public void holdReplication(boolean holds) throws IOException, InterruptedException {
    onDataShard(() -> {
      hooks.dataLinks().holdLeaders(holds);
      if (!holds) {
        hooks.dataLinks().partitions().releaseAll();
      }
    });
  }

  @Override
  public boolean holdPartition(String topic, int partition, boolean holds)
      throws IOException, InterruptedException {
    return onPartition(
        topic,
        partition,
        key -> {
          HeldPartitions held = hooks.dataLinks().partitions();
          if (holds) {
            held.hold(key);
          } else {
            held.release(key);
          }
          return true;
        });
  }

  @Override
  public boolean stepReplication() throws IOException, InterruptedException {
    return process.query(insight -> hooks.dataLinks().step());
  }

  @Override
  public boolean stepPartition(String topic, int partition)
      throws IOException, InterruptedException {
    return onPartition(topic, partition, hooks.dataLinks().partitions()::step);
  }

  /** Applies the action on the data shard. Returns false if this node has no replica. */
  private boolean onPartition(String topic, int partition, Predicate<PartitionId> action)
      throws IOException, InterruptedException {
    return process.query(insight -> {
      PartitionReplica replica = insight.replica(topic, partition);
      return replica != null
          && action.test(new PartitionId(replica.log().id().topicId(), partition));
    });
  }

  @Override
  public void dropHeldFrom(int port) throws IOException, InterruptedException {
    onDataShard(() -> hooks.dataLinks().dropFrom(port));
  }

  @Override
  public void links(Set<Integer> ports, LinkState state) throws IOException, InterruptedException {
    for (OutgoingLinks links : hooks.links()) {
      runOn(links.shard(), () -> links.set(ports, state));
    }
  }

  @Override
  public void clientLinks(LinkState state) throws IOException, InterruptedException {
    onDataShard(() -> hooks.served().clientLinks(state));
  }

  @Override
  public void intercept(Interception all) throws IOException, InterruptedException {
    boolean _ =
        process.query(insight -> {
          TopicNames names = TopicNames.knownTo(insight);
          hooks.dataLinks().requestFilter().set(all.holds(), names);
          hooks.served().intercept(all, names);
          return true;
        });
  }

  @Override
  public void holdMarkers(boolean holds) throws IOException, InterruptedException {
    boolean _ =
        process.query(insight -> {
          insight.transactions().holdMarkers(holds);
          return true;
        });
  }

  @Override
  public void advanceTime(long ms) throws IOException, InterruptedException {
    onDataShard(() -> hooks.time().advance(ms));
    await(process.query(PendingRetention::rolls)); // runs after the timers that became due
    int _ = process.query(PendingRetention::finishRenames);
  }

  @Override
  public void resetTime() {
    hooks.time().resetWallClock();
  }

  @Override
  public void advanceReplicaLag(long ms) throws IOException, InterruptedException {
    boolean _ =
        process.query(insight -> {
          hooks.replicaTime().advance(ms);
          insight.forEachReplica(replica -> {
            if (replica.role() instanceof PartitionLeader leader) {
              leader.checkIsr();
            }
          });
          return true;
        });
  }

  @Override
  public void moveControlClock(long ms) {
    for (MovableTime time : hooks.controlTimes()) {
      time.moveClock(ms);
      time.shard().execute(time::catchUp);
    }
  }

  @Override
  public void catchUpWithControlClock() throws IOException, InterruptedException {
    for (Shard shard : hooks.shards()) {
      // A timer runs in the next iteration of the event loop, which polls its sockets first.
      CountDownLatch done = new CountDownLatch(1);
      shard.execute(() -> shard.timers().schedule(0, done::countDown));
      await(done);
    }
  }

  private void onDataShard(Runnable action) throws IOException, InterruptedException {
    runOn(hooks.dataLinks().shard(), action);
  }

  private static void runOn(Shard shard, Runnable action) throws IOException, InterruptedException {
    CountDownLatch done = new CountDownLatch(1);
    shard.execute(() -> {
      try {
        action.run();
      } finally {
        done.countDown();
      }
    });
    await(done);
  }

  private static void await(CountDownLatch done) throws IOException, InterruptedException {
    if (!done.await(TIMEOUT_MS, TimeUnit.MILLISECONDS)) {
      throw new IOException("the broker did not respond within " + TIMEOUT_MS + " ms");
    }
  }

  @Override
  public String apiName(String name) {
    return KafkaNames.api(name);
  }

  @Override
  public String errorName(String name) {
    return KafkaNames.error(name);
  }

  // ---- inspection

  @Override
  public @Nullable KnownPartition partition(String topic, int partition)
      throws IOException, InterruptedException {
    return process
        .query(insight -> Optional.ofNullable(known(insight, topic, partition)))
        .orElse(null);
  }

  private static @Nullable KnownPartition known(NodeInsight insight, String topic, int partition) {
    TopicImage image = insight.applied().topics().getTopic(topic);
    if (image == null || !image.partitions().containsKey(partition)) {
      return null;
    }
    PartitionRegistration committed = image.partitions().get(partition);
    PartitionReplica replica = insight.replica(topic, partition);
    return new KnownPartition(
        list(committed.replicas),
        list(committed.elr),
        committed.leader,
        replica == null ? null : known(insight, replica));
  }

  private static List<Integer> list(int[] brokers) {
    return Arrays.stream(brokers).boxed().toList();
  }

  private static KnownPartition.Replica known(NodeInsight insight, PartitionReplica replica) {
    PartitionLeader leader = replica instanceof PartitionLeader leading ? leading : null;
    return new KnownPartition.Replica(
        leader != null && insight.mayServe(),
        replica.leaderEpoch(),
        leader == null ? List.of() : List.copyOf(leader.inSyncReplicas()),
        replica.log().logEndOffset(),
        replica.highWatermark());
  }

  @Override
  public List<WithContent<StoredRecord>> records(String topic, int partition, long startOffset)
      throws IOException, InterruptedException {
    return process.query(insight -> {
      PartitionReplica replica = insight.replica(topic, partition);
      try {
        return replica == null
            ? List.<WithContent<StoredRecord>>of()
            : StoredRecords.read(replica.log(), startOffset);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } catch (LogOffsetOutOfRangeException e) {
        return List.of(); // truncated meanwhile
      }
    });
  }

  @Override
  public List<ApiTraffic> traffic() throws IOException, InterruptedException {
    return process.query(insight -> hooks.served().traffic());
  }

  @Override
  public List<LostTail> lostTails() throws IOException {
    return calls().lostTails();
  }

  @Override
  public Set<String> topics() throws IOException, InterruptedException {
    return process.query(insight -> Set.copyOf(insight.applied().topics().topicsByName().keySet()));
  }

  @Override
  public @Nullable GroupState group(String groupId) throws IOException {
    return new GroupCalls(calls()).describe(groupId);
  }

  @Override
  public long committedOffset(String groupId, String topic, int partition) throws IOException {
    return new GroupCalls(calls()).committedOffset(groupId, topic, partition);
  }

  @Override
  public int quorumEpoch(int nodeId, int controllerPort) throws IOException {
    return new NodeCalls(process.callers().controllers(), controllerPort).quorumEpoch(nodeId);
  }

  @Override
  public @Nullable TransactionIndex transactionIndex(String topic, int partition)
      throws IOException, InterruptedException {
    return process
        .query(insight ->
            Optional.ofNullable(insight.replica(topic, partition))
                .map(replica -> StoredRecords.transactions(replica.log(), replica.highWatermark())))
        .orElse(null);
  }

  @Override
  public @Nullable String transactionState(String transactionalId) throws IOException {
    return new TransactionCalls(calls()).state(transactionalId);
  }

  @Override
  public @Nullable Set<String> preparedTransactions() throws IOException {
    return new TransactionCalls(calls()).prepared();
  }

  // ---- admin requests

  private NodeCalls calls() {
    return new NodeCalls(process.callers().brokers(), process.port());
  }

  @Override
  public void createTopic(String name, int partitions, int replicas, Map<String, String> configs)
      throws IOException {
    calls().createTopic(name, partitions, replicas, configs);
  }

  @Override
  public void deleteTopics(Set<String> names) throws IOException {
    calls().deleteTopics(names);
  }

  @Override
  public void dropLostTails() throws IOException {
    calls().dropLostTails();
  }

  @Override
  public void promote(String topic) throws IOException, InterruptedException {
    if (!process.query(node -> LinkConfig.ofTopic(node.applied(), topic).isMirror())) {
      throw new IllegalArgumentException(topic + " is not a mirror; see builder().following(...)");
    }
    calls().promote(topic);
  }

  @Override
  public void alterClusterConfig(String key, String value) throws IOException {
    calls().alterConfig(ConfigResource.Type.BROKER, "", key, value);
  }

  @Override
  public void alterGroupConfig(String groupId, String key, String value) throws IOException {
    calls().alterConfig(ConfigResource.Type.GROUP, groupId, key, value);
  }

  @Override
  public boolean hasGroupConfig(String groupId, String key, String value)
      throws IOException, InterruptedException {
    ConfigResource group = new ConfigResource(ConfigResource.Type.GROUP, groupId);
    return process.query(
        insight -> value.equals(insight.applied().configs().configMapForResource(group).get(key)));
  }

  @Override
  public void expireShareLocks(String groupId) throws IOException, InterruptedException {
    CountDownLatch done = new CountDownLatch(1);
    await(
        process.query(insight -> {
          insight.expireShareLocks(groupId, done::countDown);
          return done;
        }));
  }

  @Override
  public int shareCoordinator(String groupId, String topic, int partition)
      throws IOException, InterruptedException {
    Optional<TopicImage> known =
        process.query(insight -> Optional.ofNullable(insight.applied().topics().getTopic(topic)));
    return known.isEmpty()
        ? -1
        : new GroupCalls(calls()).shareCoordinator(groupId, known.get().id(), partition);
  }

  @Override
  public long shareLag(String groupId, String topic, int partition) throws IOException {
    return new GroupCalls(calls()).shareLag(groupId, topic, partition);
  }

  @Override
  public void removeMember(String groupId, String memberId) throws IOException {
    new GroupCalls(calls()).remove(groupId, memberId);
  }

  @Override
  public void rebalance(String groupId) throws IOException {
    new GroupCalls(calls()).rebalance(groupId);
  }

  @Override
  public void reorderReplicas(String topic, int partition, List<Integer> replicas)
      throws IOException {
    calls().reorder(topic, partition, replicas);
  }

  @Override
  public void elect(String topic, int partition, boolean unclean) throws IOException {
    calls().elect(topic, partition, unclean);
  }

  @Override
  public void findCoordinator(String key, boolean transactional) throws IOException {
    calls()
        .findCoordinator(key, transactional ? CoordinatorType.TRANSACTION : CoordinatorType.GROUP);
  }

  @Override
  public String initProducerId(String transactionalId) throws IOException {
    return new TransactionCalls(calls()).initProducerId(transactionalId).name();
  }

  @Override
  public void unregisterBroker(int id) throws IOException {
    calls().unregisterBroker(id);
  }
}
