package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.batch.StoredRecords;
import dev.tidemark.protocol.field.LostTailField;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.replica.losttail.LostTailEntry.State;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A lost tail from the election on, as the brokers list it. */
class LostTailLifecycleTest {
  private static final long WRITTEN_MS = 1_000;

  /** Broker 1 acknowledged two records with acks=1 that broker 2, the new leader, never got. */
  static ClusterDriver afterAFailover(long seed) throws IOException {
    ClusterDriver cluster = new ClusterDriver(seed, 3);
    cluster.create("t", List.of(1, 2), "min.insync.replicas", "1");
    assertThat(cluster.produceAll(1, "t", "safe")).isEqualTo(Errors.NONE);
    cluster.cut(1, 2);
    assertThat(cluster.awaitResult(cluster.produce(1, "t", 1, 1000, "b", "c")))
        .isEqualTo(Errors.NONE);
    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "t"));
    cluster.heal();
    return cluster;
  }

  private static LostTailField.Result sendCommand(
      ClusterDriver cluster,
      int broker,
      ApiKeys api,
      int version,
      ApiMessage request,
      String words) {
    LostTailField.putCommand(request, words);
    return (LostTailField.Result)
        Objects.requireNonNull(
            cluster.awaitResult(
                cluster.send(broker, api, (short) version, request, LostTailField::resultIn)));
  }

  static LostTailField.Result read(ClusterDriver cluster, int broker, String words) {
    DescribeLogDirsRequestData none = new DescribeLogDirsRequestData();
    return sendCommand(cluster, broker, ApiKeys.DESCRIBE_LOG_DIRS, 4, none, words);
  }

  static LostTailField.Result change(ClusterDriver cluster, int broker, String words) {
    AlterReplicaLogDirsRequestData none = new AlterReplicaLogDirsRequestData();
    return sendCommand(cluster, broker, ApiKeys.ALTER_REPLICA_LOG_DIRS, 2, none, words);
  }

  static List<LostTailEntry> list(ClusterDriver cluster, int broker) {
    List<String> lines = read(cluster, broker, "list").text().lines().toList();
    assertThat(lines.get(0)).isEqualTo("" + (lines.size() - 1));
    return lines.stream().skip(1).map(LostTailEntry::parse).toList();
  }

  @Test
  void aTailIsUnconfirmedAtTheNewLeaderAndThenExactAtTheOldOne() throws IOException {
    ClusterDriver cluster = afterAFailover(1);
    LostTailEntry open = list(cluster, 2).get(0);
    assertThat(list(cluster, 2)).hasSize(1);
    assertThat(open.state()).isEqualTo(State.UNCONFIRMED);
    assertThat(open.ofBroker()).isEqualTo(1);
    assertThat(open.startOffset()).isEqualTo(1);
    assertThat(open.endOffset()).as("nothing was heard of the two").isEqualTo(1);
    assertThat(cluster.produceAll(2, "t", "d")).isEqualTo(Errors.NONE);

    cluster.broker(1).start();
    cluster.await(() -> cluster.isr("t").size() == 2);
    assertThat(list(cluster, 2)).isEmpty();
    assertThat(list(cluster, 1)).hasSize(1);
    LostTailEntry exact = list(cluster, 1).get(0);
    assertThat(exact.state()).isEqualTo(State.EXACT);
    assertThat(exact.ofBroker()).isEqualTo(1);
    assertThat(exact.firstEpoch()).isZero();
    assertThat(exact.lastEpoch()).isZero();
    assertThat(exact.leaderEpoch()).isEqualTo(open.leaderEpoch());
    assertThat(exact.startOffset()).isEqualTo(1);
    assertThat(exact.endOffset()).isEqualTo(3);
    assertThat(exact.records()).isEqualTo(2);
    assertThat(exact.committedRecords()).isZero();
    assertThat(exact.keptBytes()).isEqualTo(exact.bytes());
  }

  @Test
  void aTailIsReadAndDropped() throws IOException {
    ClusterDriver cluster = afterAFailover(2);
    cluster.broker(1).start();
    cluster.await(() -> cluster.isr("t").size() == 2);
    LostTailEntry exact = list(cluster, 1).get(0);
    String place = "t 0 " + exact.name();
    ByteBuffer kept = read(cluster, 1, "read " + place + " 0").content();
    assertThat(kept.remaining()).isEqualTo((int) exact.bytes());
    assertThat(
            StoredRecords.of(kept.duplicate()).stream()
                .map(record ->
                    StandardCharsets.UTF_8
                        .decode(Objects.requireNonNull(record.value()))
                        .toString()))
        .containsExactly("b", "c");
    LostTailField.Result end = read(cluster, 1, "read " + place + " " + exact.bytes());
    assertThat(end.succeeded()).isTrue();
    assertThat(end.content().hasRemaining()).isFalse();

    assertThat(change(cluster, 1, "drop " + place).succeeded()).isTrue();
    assertThat(list(cluster, 1)).isEmpty();
    LostTailField.Result again = change(cluster, 1, "drop " + place);
    assertThat(again.succeeded()).isFalse();
    assertThat(again.text()).isEqualTo("broker 1 lists no lost tail t-0:" + exact.name());
  }

  @Test
  void anUnconfirmedTailSurvivesARestartOfTheNewLeader() throws IOException {
    ClusterDriver cluster = afterAFailover(3);
    List<LostTailEntry> before = list(cluster, 2);
    restart(cluster, 2);
    assertThat(list(cluster, 2)).isEqualTo(before).hasSize(1);
    assertThat(change(cluster, 2, "drop t 0 " + before.get(0).name()).succeeded()).isTrue();
    assertThat(list(cluster, 2)).isEmpty();
    restart(cluster, 2);
    assertThat(list(cluster, 2)).as("after it was dropped").isEmpty();
  }

  private static void restart(ClusterDriver cluster, int leader) {
    cluster.runForMs(WRITTEN_MS);
    cluster.broker(leader).kill();
    cluster.await(() -> cluster.state("t").leader == -1);
    cluster.broker(leader).start();
    cluster.await(() -> cluster.leads(leader, "t"));
  }

  @Test
  void theOldestTailsAreEvictedAlsoAfterARestart() throws IOException {
    ClusterDriver cluster = new ClusterDriver(7, 3);
    cluster.create("t", List.of(1, 2), "min.insync.replicas", "1");
    assertThat(cluster.produceAll(1, "t", "safe")).isEqualTo(Errors.NONE);
    StringBuilder file = new StringBuilder();
    for (int i = 1; i <= 10; i++) {
      file.append(cluster.topicId("t"))
          .append(" t 0 1-%d UNCONFIRMED 3 0 0 %d 1 1 -1 -1 -1 0 -1 %d%n".formatted(i, i, i));
    }
    cluster.broker(2).kill();
    cluster.await(() -> cluster.isr("t").size() == 1);
    cluster
        .broker(2)
        .metadataLogDir()
        .writeAtomically("tidemark-open-losses", file.toString().getBytes(StandardCharsets.UTF_8));
    cluster.broker(2).start();
    cluster.await(() -> cluster.isr("t").size() == 2);
    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "t"));
    assertThat(list(cluster, 2))
        .extracting(LostTailEntry::ofBroker)
        .containsExactly(3, 3, 3, 3, 3, 3, 3, 3, 3, 1);
    assertThat(list(cluster, 2)).extracting(LostTailEntry::atMs).startsWith(2L).contains(10L);
  }

  @Test
  void aTailIsSettledWhenTheOldLeaderReturnsToAThirdLeader() throws IOException {
    ClusterDriver cluster = new ClusterDriver(4, 3);
    cluster.create("t", List.of(1, 2, 3), "min.insync.replicas", "1");
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "t"));
    cluster.await(() -> cluster.follows(3, "t", 2));
    assertThat(list(cluster, 2)).hasSize(1);
    cluster.runForMs(WRITTEN_MS);
    cluster.broker(2).kill();
    cluster.await(() -> cluster.leads(3, "t"));
    assertThat(list(cluster, 3)).extracting(LostTailEntry::ofBroker).containsExactly(2);
    cluster.broker(2).start();
    cluster.await(() -> cluster.isr("t").size() == 2);
    assertThat(list(cluster, 3)).isEmpty();
    assertThat(list(cluster, 2)).extracting(LostTailEntry::ofBroker).containsExactly(1);
    cluster.broker(1).start();
    cluster.await(() -> cluster.isr("t").size() == 3);
    cluster.await(() ->
        cluster.broker(2).insight().applied().topics().getTopic("t").partitions().get(0).isr.length
            == 3);
    assertThat(list(cluster, 2)).isEmpty();
  }

  @Test
  void aTailIsExactEvenIfTheSuccessorHasDeletedThoseOffsets() throws Exception {
    ClusterDriver cluster = afterAFailover(9);
    assertThat(cluster.produceAll(2, "t", "d", "e", "f")).isEqualTo(Errors.NONE);
    assertThat(cluster.produceAll(2, "t", "g")).isEqualTo(Errors.NONE);
    cluster.leader(2, "t").log().retention().advanceLogStartOffset(4, 5);
    cluster.broker(1).start();
    cluster.await(() -> cluster.isr("t").size() == 2);
    assertThat(list(cluster, 2)).isEmpty();
    assertThat(list(cluster, 1)).hasSize(1);
    assertThat(list(cluster, 1).get(0).startOffset()).isEqualTo(1);
    assertThat(list(cluster, 1).get(0).endOffset()).isEqualTo(3);
    assertThat(cluster.endOffset(1, "t")).isEqualTo(5);
  }

  /** KAFKA-20554: a removed replica deletes its log and has nothing to compare. */
  @Test
  void aTailStaysUnconfirmedWhenAReassignmentRemovesTheOldLeader() throws IOException {
    ClusterDriver cluster = new ClusterDriver(8, 3);
    cluster.create("t", List.of(1, 2, 3), "min.insync.replicas", "1");
    assertThat(cluster.produceAll(1, "t", "safe")).isEqualTo(Errors.NONE);
    cluster.cut(1, 2);
    cluster.cut(1, 3);
    assertThat(cluster.awaitResult(cluster.produce(1, "t", 1, 1000, "b", "c")))
        .isEqualTo(Errors.NONE);
    var all = cluster.produce(1, "t", -1, 50_000, "d");
    cluster.reassign("t", List.of(2, 3));
    cluster.await(() -> cluster.leads(2, "t"));
    assertThat(cluster.awaitResult(all)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);

    List<LostTailEntry> listed = list(cluster, 2);
    assertThat(listed).hasSize(1);
    assertThat(listed.get(0).state()).isEqualTo(State.UNCONFIRMED);
    assertThat(listed.get(0).ofBroker()).isEqualTo(1);
    assertThat(listed.get(0).startOffset()).isEqualTo(1);
    cluster.heal();
    cluster.await(() -> cluster.role(1, "t") == null);
    assertThat(cluster.produceAll(2, "t", "e")).isEqualTo(Errors.NONE);
    assertThat(cluster.read(2, "t")).containsExactly("safe", "e");
    assertThat(list(cluster, 2)).isEqualTo(listed);
  }

  @Test
  void aTailStaysUnconfirmedWhenTheOldLeaderReturnsWithoutItsLog() throws IOException {
    ClusterDriver cluster = afterAFailover(10);
    List<LostTailEntry> listed = list(cluster, 2);
    cluster.reassign("t", List.of(3, 2));
    cluster.await(() -> cluster.isr("t").size() == 2);
    cluster.elect("t");
    cluster.await(() -> cluster.leads(3, "t"));
    cluster.broker(1).start(); // its old log is set aside
    cluster.await(() -> cluster.broker(1).isReady());
    cluster.reassign("t", List.of(3, 1));
    cluster.await(() -> cluster.isr("t").equals(List.of(3, 1)));
    cluster.runForMs(WRITTEN_MS);
    assertThat(list(cluster, 2)).isEqualTo(listed).hasSize(1);
  }

  @Test
  void aTailIsForgottenWithItsTopic() throws IOException {
    ClusterDriver cluster = afterAFailover(5);
    assertThat(list(cluster, 2)).hasSize(1);
    cluster.delete("t");
    cluster.await(() -> cluster.role(2, "t") == null);
    assertThat(list(cluster, 2)).isEmpty();
  }

  @Test
  void anInvalidCommandIsRejectedAndChangesNothing() throws IOException {
    ClusterDriver cluster = afterAFailover(6);
    String place = "t 0 " + list(cluster, 2).get(0).name();
    assertThat(read(cluster, 2, "drop " + place).succeeded()).as("in a call that reads").isFalse();
    assertThat(change(cluster, 2, "list").text()).contains("does not support the command 'list'");
    assertThat(read(cluster, 2, "read none 0 1-1 0").text())
        .isEqualTo("broker 2 lists no lost tail none-0:1-1");
    assertThat(list(cluster, 2)).hasSize(1);
  }
}
