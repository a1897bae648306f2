package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.ContainedException;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** What a caught exception leaves of a compaction, a log directory move or a replica's repair. */
class InterruptedMaintenanceTest {
  private final List<RuntimeException> uncaught = new ArrayList<>();

  private ExceptionTrap setTrap(ClusterNode node, String className, PortCall call) {
    ExceptionTrap trap = ExceptionTrap.within(className, call);
    node.machine().setTrap(trap, (shard, failure) -> uncaught.add(failure));
    return trap;
  }

  @Test
  void compactionContinuesAfterThePermitDidNotReachTheNextShard() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 1, Map.of("log.cleaner.backoff.ms", "5000"));
    ClusterNode broker = cluster.broker(1);
    broker.kill();
    broker.drawShards(() -> 4);
    broker.start();
    cluster.await(broker::isReady);
    List<String> topics = List.of("a", "b", "c", "d"); // each on another shard
    SimpleRecord record = new SimpleRecord(1, new byte[1], new byte[600]);
    for (String topic : topics) {
      cluster.create(
          topic, List.of(1), "cleanup.policy", "compact", "internal.segment.bytes", "1024");
      for (int i = 0; i < 3; i++) {
        cluster.produceAll(1, topic, MemoryRecords.withRecords(Compression.NONE, record));
      }
    }
    ExceptionTrap trap = setTrap(broker, "CleanerPermit", PortCall.EXECUTE);

    cluster.runForMs(30_000);

    assertThat(trap.thrown()).isNotNull();
    assertThat(uncaught).allMatch(ContainedException.class::isInstance);
    assertThat(topics)
        .allMatch(topic -> cluster.leader(1, topic).log().compaction().cleanEndOffset() > 0);
  }

  private static ClusterDriver startWithTwoLogDirs() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 1);
    cluster.create("a", List.of(1));
    cluster.addLogDirectory(1, new SeededRandomness(1));
    cluster.await(() -> cluster.isUnfenced(1) && cluster.leads(1, "a"));
    assertThat(cluster.produceAll(1, "a", "x")).isEqualTo(Errors.NONE);
    return cluster;
  }

  @Test
  void aMoveThatWasNotStartedCanBeRequestedAgain() throws IOException {
    ClusterDriver cluster = startWithTwoLogDirs();
    ExceptionTrap trap = setTrap(cluster.broker(1), "LogDirMove", PortCall.BACKGROUND);
    cluster.move(1, "a", "/other");
    cluster.await(() -> trap.thrown() != null);

    cluster.move(1, "a", "/other");
    cluster.runForMs(5_000);

    assertThat(cluster.leader(1, "a").log().dir().path()).startsWith("/other");
    assertThat(uncaught).isEmpty();
  }

  @Test
  void aCanceledMovesCopyIsDeletedAfterTheFirstAttemptWasNotStarted() throws IOException {
    ClusterDriver cluster = startWithTwoLogDirs();
    cluster.slowDown(1, 1_000_000);
    int openFiles = cluster.broker(1).machine().disk().openFiles();
    cluster.move(1, "a", "/other");
    cluster.await(() -> cluster.broker(1).machine().disk().openFiles() > openFiles);
    cluster.runForMs(5);
    ExceptionTrap trap = setTrap(cluster.broker(1), "AbortedMove", PortCall.BACKGROUND);

    cluster.move(1, "a", "/data");
    cluster.runForMs(20_000);

    assertThat(trap.thrown()).hasMessageContaining("LogDirMoves");
    assertThat(cluster.broker(1).logDirectories().get(1).list())
        .noneMatch(name -> name.endsWith("-future"));
    assertThat(uncaught).isEmpty();
  }

  @Test
  void aFollowerThatFailsToDiscardItsRecordsIsReopened() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 2);
    cluster.create("a", List.of(1, 2), "min.insync.replicas", "1");
    assertThat(cluster.produceAll(1, "a", "x")).isEqualTo(Errors.NONE);
    cluster.cut(1, 2);
    cluster.produce(1, "a", 1, 1_000, "y");
    cluster.await(() -> cluster.isr("a").equals(List.of(1)));
    cluster.awaitMetadata(2);
    ExceptionTrap trap = setTrap(cluster.broker(2), "TailRemoval", PortCall.BACKGROUND);

    cluster.awaitResult(
        cluster.send(2, ApiKeys.DESCRIBE_LOG_DIRS, (short) 4, discardAll(cluster), any -> ""));
    cluster.heal();
    cluster.runForMs(30_000);

    assertThat(trap.thrown()).hasStackTraceContaining("FollowerCalls");
    assertThat(cluster.isr("a")).contains(2);
    assertThat(cluster.read(2, "a")).containsExactly("x", "y");
    assertThat(uncaught).isEmpty();
  }

  /** Broker 1's request that broker 2 truncate a-0 to offset 0; see {@code CompareField}. */
  private static DescribeLogDirsRequestData discardAll(ClusterDriver cluster) {
    var follower = (PartitionFollower) Objects.requireNonNull(cluster.role(2, "a"));
    Uuid topicId = cluster.topicId("a");
    byte discard = 3;
    ByteBuffer field = ByteBuffer.allocate(43).putInt(1).put((byte) 1).put((byte) 'a').putInt(0);
    field.putLong(topicId.getMostSignificantBits()).putLong(topicId.getLeastSignificantBits());
    field.putInt(follower.leaderEpoch());
    field.put(discard).putLong(0).putInt(follower.marks().generation());
    var request = new DescribeLogDirsRequestData();
    PrivateField.COMPARISON.put(request, field.array());
    return request;
  }
}
