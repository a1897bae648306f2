package dev.tidemark.sim;

import static dev.tidemark.sim.StoryChecks.require;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.load.PartitionFetch;
import dev.tidemark.virtual.SeededRandomness;
import dev.tidemark.virtual.VirtualBucket;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * Writes the same records to a tiered topic and to an untiered twin, through failures of nodes and
 * of the store, moves, deletions and retention. Both must answer alike throughout. It ends with one
 * of the {@link TieredEndings}.
 */
final class TieredHistory {
  static final int SETTLE_MS = 6_000;

  private static final List<String> ROLES =
      List.of("broker,controller", "broker,controller", "broker,controller", "broker");
  private static final int REPLICAS = 3;
  private static final int MAX_ROUNDS = 14;
  private static final int PRODUCERS = 2;
  private static final int MAX_HANG_MS = 8_000;

  final SimulatedCluster cluster;
  final SeededRandomness randomness;
  final VirtualBucket bucket;
  final TwinTopic tiered;
  final TwinTopic twin;
  final TwinReads reads;
  private final int objectBytes;
  private final int segmentBytes;
  private int percentHangs;
  private int written;

  TieredHistory(long seed, @Nullable Consumer<String> lines) {
    this.cluster = new SimulatedCluster(seed, lines);
    this.randomness = cluster.randomness("tiered history");
    this.bucket = cluster.bucket;
    this.tiered = new TwinTopic(cluster, "tiered");
    this.twin = new TwinTopic(cluster, "twin");
    this.reads = new TwinReads(tiered, twin, randomness);
    this.objectBytes = 1024 << randomness.nextInt(3);
    this.segmentBytes = 800 + randomness.nextInt(2_000);
  }

  /** Returns the first broken promise, and the nodes' failures. */
  List<String> run() throws IOException {
    List<String> problems = new ArrayList<>();
    try {
      TierChecks checks = start();
      for (int left = 3 + randomness.nextInt(MAX_ROUNDS); left > 0; left--) {
        write(1 + randomness.nextInt(25));
        disturb();
        both(TwinTopic::retryIdempotentWrite);
        for (int i = randomness.nextInt(5); i >= 0; i--) {
          reads.compareOnce();
        }
      }
      settle(checks);
      new TieredEndings(this, checks).runOne();
    } catch (AssertionError broken) {
      problems.add(String.valueOf(broken.getMessage()));
    }
    problems.addAll(cluster.failures());
    return problems;
  }

  private TierChecks start() throws IOException {
    Map<String, String> configs = new TreeMap<>();
    configs.put(RemoteKeys.URL, "s3://history");
    configs.put("remote.log.manager.task.interval.ms", "" + (200 + randomness.nextInt(800)));
    configs.put("tidemark.remote.object.bytes", "" + objectBytes);
    configs.put("tidemark.remote.cache.bytes", "" + (500 << randomness.nextInt(8)));
    configs.put("tidemark.remote.delete.delay.ms", "" + randomness.nextInt(2_000));
    configs.put("log.retention.check.interval.ms", "1000");
    configs.put("auto.leader.rebalance.enable", "false");
    configs.put("transaction.state.log.num.partitions", "1");
    cluster.formatted(ROLES, configs);
    SeededRandomness hangs = cluster.randomness("hangs");
    for (ClusterNode node : cluster.all()) {
      node.drawShards(() -> 1 + randomness.nextInt(2));
      node.machine()
          .delayRemoteTasks(() -> hangs.nextInt(hangs.chance(percentHangs) ? MAX_HANG_MS : 30));
    }
    cluster.startAll();
    Map<String, String> common = new TreeMap<>();
    common.put("internal.segment.bytes", "" + segmentBytes);
    common.put("retention.ms", "-1");
    common.put("flush.messages", randomness.chance(50) ? "1" : "" + Long.MAX_VALUE);
    Map<String, String> tiering =
        Map.of(
            "remote.storage.enable",
            "true",
            randomness.chance(50) ? "local.retention.ms" : "local.retention.bytes",
            "" + randomness.nextInt(2_000));
    cluster.requireTopic(twin.name, 1, REPLICAS, common);
    boolean existsFirst = randomness.chance(30);
    common.putAll(existsFirst ? Map.of() : tiering);
    cluster.requireTopic(tiered.name, 1, REPLICAS, common);
    awaitHealth();
    if (existsFirst) {
      write(30);
      tiered.configure(new TreeMap<>(tiering));
    }
    TierChecks checks = new TierChecks(cluster, tiered, bucket);
    checks.start();
    return checks;
  }

  void both(Consumer<TwinTopic> action) {
    action.accept(twin);
    action.accept(tiered);
  }

  void write(int batches) {
    for (int i = 0; i < batches; i++) {
      SimpleRecord[] records = drawRecords();
      int producer = randomness.nextInt(PRODUCERS);
      boolean commits = randomness.chance(50);
      Compression compression =
          randomness.chance(20) ? Compression.gzip().build() : Compression.NONE;
      switch (randomness.nextInt(8)) {
        case 0, 1 -> both(topic -> topic.writeInTransaction(producer, records));
        case 2, 3 -> both(topic -> topic.endTransaction(producer, commits));
        case 4 -> both(topic -> topic.writeIdempotently(records));
        default -> both(topic -> topic.write(compression, records));
      }
    }
  }

  private SimpleRecord[] drawRecords() {
    SimpleRecord[] records = new SimpleRecord[1 + randomness.nextInt(4)];
    for (int i = 0; i < records.length; i++) {
      String value = written++ + "x".repeat(randomness.nextInt(120));
      records[i] = new SimpleRecord(nowMs() - randomness.nextInt(3_000), value.getBytes(UTF_8));
    }
    return records;
  }

  private long nowMs() {
    return cluster.node(1).machine().clock().wallMs();
  }

  private void endTransactions() {
    for (int producer = 0; producer < PRODUCERS; producer++) {
      int one = producer;
      boolean commits = randomness.chance(50);
      both(topic -> topic.endTransaction(one, commits));
    }
  }

  private void disturb() {
    bucket.setPercentFailures(randomness.chance(50) ? 0 : randomness.nextInt(30));
    percentHangs = randomness.chance(70) ? 0 : 10;
    cluster.scheduler.runForMs(randomness.nextInt(1_500));
    var leftBehind = tiered.fetchRequest(twin.startOffset(), 1_000, true);
    var _ =
        cluster.send(
            tiered.leader(), ClusterNode.PORT, ApiKeys.FETCH, PartitionFetch.VERSION, leftBehind);
    cluster.scheduler.runForMs(randomness.nextInt(50));
    switch (randomness.nextInt(9)) {
      case 0, 1 -> restart(randomness.chance(70) ? tiered.leader() : 1 + randomness.nextInt(4));
      case 2 -> isolateLeader();
      case 3, 4 -> move();
      case 5 -> surviveOutage();
      case 6 -> deleteRecords();
      case 7 -> expire();
      default -> cluster.scheduler.runForMs(SETTLE_MS);
    }
    awaitHealth();
  }

  private void restart(int id) {
    ClusterNode node = cluster.node(id);
    switch (randomness.nextInt(3)) {
      case 0 -> node.kill();
      case 1 -> node.powerLoss();
      default -> stop(node);
    }
    cluster.await("another leader", () -> tiered.leader() != id);
    cluster.scheduler.runForMs(randomness.nextInt(3_000));
    node.start();
  }

  void stop(ClusterNode node) {
    node.stop();
    cluster.await("a shutdown", () -> !node.isRunning());
  }

  /** It still reaches the bucket, so it goes on to upload and delete. */
  private void isolateLeader() {
    int id = tiered.leader();
    cluster.all().stream()
        .filter(node -> node.id() != id)
        .forEach(node -> cluster.network.cut(cluster.hostOf(id), node.host()));
    cluster.await("another leader", () -> tiered.leader() != id);
    cluster.scheduler.runForMs(randomness.nextInt(3_000));
    cluster.network.heal();
  }

  /** The new replica copies only the local log, and then leads. */
  private void move() {
    List<Integer> replicas = new ArrayList<>(List.of(1, 2, 3, 4));
    replicas.removeAll(Replicas.toList(tiered.state().replicas));
    Arrays.stream(tiered.state().replicas)
        .filter(id -> id != tiered.leader())
        .forEach(replicas::add);
    tiered.admin(0, AdminRequests.reassign(tiered.name, 0, replicas).setTimeoutMs(10_000));
    cluster.await("the move", () -> Replicas.toList(tiered.state().replicas).equals(replicas));
  }

  private void surviveOutage() {
    boolean isFull = randomness.chance(30);
    bucket.setFull(isFull);
    bucket.setPercentFailures(isFull ? 0 : 100);
    if (randomness.chance(50)) {
      restart(tiered.leader());
      awaitHealth();
    }
    write(20); // which also reads each batch back
    StoryChecks.requireEqual("the earliest offset", tiered.startOffset(), twin.startOffset());
    cluster.scheduler.runForMs(randomness.nextInt(SETTLE_MS));
    bucket.setFull(false);
    bucket.setPercentFailures(0);
  }

  private void deleteRecords() {
    endTransactions();
    long start = twin.startOffset();
    long offset = start + randomness.nextInt(1 + (int) (twin.endOffset() - start));
    bucket.setPercentFailures(randomness.chance(50) ? 100 : 0);
    both(topic -> topic.deleteBelow(offset));
    bucket.setPercentFailures(0);
  }

  /** Retention must take only what is due, and all of that but for one object or segment. */
  private void expire() {
    endTransactions();
    healStore();
    long before = tiered.startOffset();
    boolean bySize = randomness.chance(50);
    int limit = 2_000 + randomness.nextInt(bySize ? 10_000 : 30_000);
    String key = bySize ? "retention.bytes" : "retention.ms";
    long dueMs = nowMs() - limit;
    tiered.configure(Map.of(key, "" + limit));
    cluster.scheduler.runForMs(MAX_HANG_MS + SETTLE_MS);
    tiered.configure(Map.of(key, "-1"));
    long expiredMs = nowMs() - limit;
    cluster.scheduler.runForMs(1_000);
    long start = tiered.startOffset();
    long laterBytes = 0;
    long dueBytes = 0;
    boolean isDue = true;
    for (RecordBatch batch : tiered.batches) {
      if (batch.lastOffset() >= start) {
        laterBytes += batch.sizeInBytes();
        isDue &= batch.maxTimestamp() < dueMs;
        dueBytes += isDue ? batch.sizeInBytes() : 0;
      } else if (batch.lastOffset() >= before && !bySize) {
        require("only expired records to go", batch.maxTimestamp() < expiredMs);
      }
    }
    require("retention.bytes to be kept", !bySize || start == before || laterBytes >= limit);
    long excess = bySize ? laterBytes - limit : dueBytes;
    require(
        "%s=%d to apply, but %d bytes are due".formatted(key, limit, excess),
        excess <= Math.max(objectBytes, segmentBytes));
    twin.deleteBelow(start);
  }

  private void healStore() {
    bucket.setPercentFailures(0);
    percentHangs = 0;
  }

  void awaitHealth() {
    cluster.awaitReady();
    cluster.await(
        "full ISRs",
        () ->
            tiered.image().topics().topicsById().values().stream()
                .flatMap(topic -> topic.partitions().values().stream())
                .allMatch(state -> state.hasLeader() && state.isr.length == state.replicas.length));
    cluster.scheduler.runForMs(500);
  }

  /** Without faults, the history must leave the disks, and what is deleted the bucket. */
  private void settle(TierChecks checks) {
    healStore();
    write(60);
    endTransactions();
    cluster.await(
        "short local logs",
        () ->
            Arrays.stream(tiered.state().replicas)
                .mapToObj(id -> requireNonNull(cluster.node(id).insight()).replica(tiered.name, 0))
                .allMatch(
                    one -> one != null && one.log().sizeInBytes() <= 2_000 + 2L * segmentBytes));
    cluster.await(
        "no object below the start",
        () ->
            checks.objects().stream()
                .allMatch(one -> one.endOffset() > checks.mark().startOffset()));
    reads.compareFetches(twin.startOffset(), true, twin.batches.size());
  }
}
