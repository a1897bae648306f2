package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Records with old timestamps are written. Halfway through their retention, their replicas move,
 * restart and fail over. The records must stay for the whole retention, and no longer.
 */
final class Backfill {
  private static final int NODES = 4;
  private static final int REPLICAS = 3;
  private static final int RETENTION_MS = 240_000;
  private static final int MAX_AGE_MS = (int) Duration.ofDays(20).toMillis();
  private static final int MAX_DISTURBANCES = 4;

  /** Covers two checkpoints, which store the times of a copy. */
  private static final int SETTLE_MS = 16_000;

  /** The clocks' differences, the retention check, and a roll. */
  private static final int MARGIN_MS = 5_000;

  /** How much later than its records a file may have been written without being noted. */
  private static final int STEP_MS = RETENTION_MS / 16;

  private final SimulatedCluster cluster;
  private final SeededRandomness randomness;
  private final TwinTopic topic;
  private final List<String> story = new ArrayList<>();

  Backfill(long seed, @Nullable Consumer<String> lines) {
    this.cluster = new SimulatedCluster(seed, lines);
    this.randomness = cluster.randomness("backfill");
    this.topic = new TwinTopic(cluster, "backfill");
  }

  /** Returns the first broken promise, and the nodes' failures. */
  List<String> run() throws IOException {
    List<String> problems = new ArrayList<>();
    try {
      start();
      writeAndExpire();
    } catch (AssertionError broken) {
      problems.add(broken.getMessage() + " after " + story);
    }
    problems.addAll(cluster.failures());
    return problems;
  }

  private void start() throws IOException {
    cluster.formatted(
        Collections.nCopies(NODES, "broker,controller"),
        Map.of(
            RemoteKeys.URL,
            "s3://history",
            "remote.log.manager.task.interval.ms",
            "1000",
            "tidemark.remote.object.bytes",
            "2048",
            "log.dirs",
            "data,data2",
            "log.retention.check.interval.ms",
            "1000",
            "log.cleaner.backoff.ms",
            "1000",
            "auto.leader.rebalance.enable",
            "false"));
    cluster.all().forEach(node -> node.drawShards(() -> 1 + randomness.nextInt(2)));
    cluster.startAll();
    Map<String, String> configs = new TreeMap<>();
    configs.put("retention.ms", "" + RETENTION_MS);
    configs.put("internal.segment.bytes", "" + (500 << randomness.nextInt(6)));
    configs.put("flush.messages", randomness.chance(70) ? "1" : "" + Long.MAX_VALUE);
    configs.put("min.insync.replicas", "2");
    configs.put(CommitConfig.SLACK, randomness.chance(30) ? "1" : "0");
    switch (randomness.nextInt(3)) {
      case 0 -> configs.putAll(Map.of("remote.storage.enable", "true", "local.retention.ms", "1"));
      case 1 ->
          configs.putAll(
              Map.of("cleanup.policy", "compact,delete", "min.cleanable.dirty.ratio", "0.1"));
      default -> {}
    }
    story.add(configs.toString());
    cluster.requireTopic(topic.name, 1, REPLICAS, configs);
    awaitFullIsr();
  }

  private void writeAndExpire() {
    long firstMs = nowMs();
    write();
    long lastMs = nowMs();
    long endOffset = topic.endOffset();
    runUntil(lastMs + RETENTION_MS / 3);
    for (int left = 1 + randomness.nextInt(MAX_DISTURBANCES);
        left > 0 && nowMs() < firstMs + RETENTION_MS * 3 / 4;
        left--) {
      disturb();
      awaitFullIsr();
      cluster.scheduler.runForMs(SETTLE_MS);
    }
    runUntil(firstMs + RETENTION_MS - MARGIN_MS);
    long firstRecord =
        topic.batches.stream()
            .filter(batch -> !batch.isControlBatch())
            .mapToLong(RecordBatch::baseOffset)
            .findFirst()
            .orElseThrow();
    StoryChecks.require("no record to go early", topic.startOffset() <= firstRecord);
    if (randomness.chance(25)) {
      story.add("retention by timestamps");
      topic.configure(
          Map.of(LogConfig.RETENTION_TIME, "record", "retention.ms", "" + 2 * RETENTION_MS));
      cluster.scheduler.runForMs(MARGIN_MS);
    } else {
      runUntil(lastMs + RETENTION_MS + STEP_MS + MARGIN_MS);
    }
    StoryChecks.require(
        "the records below %d to expire, but the log starts at %d"
            .formatted(endOffset, topic.startOffset()),
        topic.startOffset() >= endOffset);
  }

  private void write() {
    long wallMs = cluster.node(1).machine().clock().wallMs();
    for (int i = 5 + randomness.nextInt(60); i > 0; i--) {
      long timestampMs = wallMs - 3 * RETENTION_MS - randomness.nextInt(MAX_AGE_MS);
      byte[] key = ("k" + randomness.nextInt(30)).getBytes(UTF_8);
      var record = new SimpleRecord(timestampMs, key, new byte[randomness.nextInt(100)]);
      topic.write(Compression.NONE, new SimpleRecord[] {record});
      cluster.scheduler.runForMs(randomness.nextInt(200));
    }
  }

  private void disturb() {
    ClusterNode leader = cluster.node(topic.leader());
    switch (randomness.nextInt(5)) {
      case 0, 1 -> replace(leader);
      case 2 -> moveToOtherDirectory(leader);
      case 3 -> restart(List.of(leader));
      default -> restart(cluster.all());
    }
  }

  /** The new replica comes first, so it leads once the old leader is gone. */
  private void replace(ClusterNode leader) {
    List<Integer> old = Arrays.stream(topic.state().replicas).boxed().toList();
    List<Integer> next = new ArrayList<>();
    cluster.all().stream().map(ClusterNode::id).filter(id -> !old.contains(id)).forEach(next::add);
    old.stream().filter(id -> id != leader.id()).forEach(next::add);
    story.add("a move from %s to %s".formatted(old, next));
    topic.admin(0, AdminRequests.reassign(topic.name, 0, next));
    cluster.await(
        "the move",
        () -> topic.state().replicas.length == REPLICAS && topic.leader() != leader.id());
  }

  private void moveToOtherDirectory(ClusterNode leader) {
    String name = topic.name + "-0";
    String from = leader.logDirOf(name).path();
    String to =
        leader.logDirectories().stream()
            .map(Directory::path)
            .filter(path -> !path.equals(from))
            .findFirst()
            .orElseThrow();
    story.add("a move to %s on node %d".formatted(to, leader.id()));
    var _ =
        topic.call(
            leader::id,
            2,
            AdminRequests.moveReplica(topic.name, 0, to),
            response ->
                Errors.forCode(response.results().getFirst().partitions().getFirst().errorCode()),
            AlterReplicaLogDirsResponseData.class);
    cluster.await("the move", () -> !leader.logDirOf(name).path().equals(from));
  }

  private void restart(List<ClusterNode> nodes) {
    boolean kills = randomness.chance(50);
    story.add((kills ? "a kill of " : "a stop of ") + nodes.stream().map(ClusterNode::id).toList());
    nodes.forEach(kills ? ClusterNode::kill : ClusterNode::stop);
    cluster.await("the stop", () -> nodes.stream().noneMatch(ClusterNode::isRunning));
    cluster.scheduler.runForMs(randomness.nextInt(10_000));
    nodes.forEach(ClusterNode::start);
    cluster.awaitReady();
  }

  private void awaitFullIsr() {
    cluster.await(
        "a full ISR",
        () -> {
          PartitionRegistration state = topic.state();
          return state.leader >= 0 && state.isr.length == state.replicas.length;
        });
  }

  private long nowMs() {
    return cluster.violations.nowMs();
  }

  private void runUntil(long timeMs) {
    cluster.scheduler.runForMs(Math.max(0, timeMs - nowMs()));
  }
}
