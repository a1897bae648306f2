package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.link.MirrorProblem;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.replica.losttail.LostTail;
import dev.tidemark.replica.losttail.LostTails;
import dev.tidemark.sim.check.ReplicaLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.metadata.PartitionRegistration;

/** Two clusters of three brokers, each with a link "l" to the other. */
final class LinkedClusters {
  static final String LINK = "l";
  static final List<Integer> ALL = List.of(1, 2, 3);

  final ClusterDriver source;
  final ClusterDriver mirror;

  LinkedClusters() throws IOException {
    this(Map.of());
  }

  LinkedClusters(Map<String, String> settings) throws IOException {
    source = new ClusterDriver(1, 3, settings);
    mirror = source.second(3, settings);
    link(mirror, source);
    link(source, mirror);
  }

  private static void link(ClusterDriver from, ClusterDriver to) {
    from.cluster().addLinkFile(LINK, to.cluster());
    assertThat(setLink(from, LinkConfig.CLUSTER_ID, to.cluster().clusterId()))
        .isEqualTo(Errors.NONE);
  }

  static Errors setLink(ClusterDriver cluster, String suffix, String value) {
    return cluster.configure(ConfigResource.Type.BROKER, "", LinkConfig.key(LINK, suffix), value);
  }

  /** Creates the mirror of a topic; {@code configs} are alternating keys and values. */
  void createMirror(String topic, String... configs) {
    List<String> all = new ArrayList<>(List.of(configs));
    all.addAll(List.of(TopicLink.NAME, LINK, TopicLink.STATE, "mirror", TopicLink.ORIGIN));
    all.add(source.topicId(topic).toString());
    mirror.create(topic, ALL, all.toArray(String[]::new));
  }

  static void setState(ClusterDriver cluster, String topic, String state) {
    assertThat(cluster.configure(ConfigResource.Type.TOPIC, topic, TopicLink.STATE, state))
        .isEqualTo(Errors.NONE);
    awaitLeader(cluster, topic);
  }

  /** Makes the old source follow the promoted topic. */
  void reverse(String topic) {
    setState(source, topic, "fenced");
    Map<String, String> configs =
        awaitLeader(mirror, topic).link().mirrorConfigs(LINK, mirror.topicId(topic));
    var request = AdminRequests.alterConfigs(ConfigResource.Type.TOPIC, topic, configs);
    assertThat(AdminErrors.first(source.callController(request))).isEqualTo(Errors.NONE);
  }

  /** Makes the promoted topic follow the old source again, once that has been promoted. */
  void reverseBack(String topic) {
    setState(mirror, topic, "fenced");
    setState(mirror, topic, "mirror");
  }

  /** Sends DeleteRecords to the leader, and waits until its log starts at {@code offset}. */
  static void deleteRecords(ClusterDriver cluster, String topic, long offset) {
    PartitionLeader leader = awaitLeader(cluster, topic);
    var request = AdminRequests.deleteRecords(topic, 0, offset).setTimeoutMs(2_000);
    cluster.awaitResult(
        cluster.send(leader.brokerId(), ApiKeys.DELETE_RECORDS, (short) 2, request, any -> any));
    assertThat(leader.log().logStartOffset()).isEqualTo(offset);
  }

  /** A replica's records as "offset:value", with the type in place of a control record's value. */
  static List<String> records(ClusterDriver cluster, int id, String topic) throws IOException {
    long startOffset = cluster.role(id, topic).log().logStartOffset();
    ByteBuffer bytes = ReplicaLog.read(cluster.broker(id).metadataLogDir(), topic, 0, startOffset);
    List<String> records = new ArrayList<>();
    for (var batch : MemoryRecords.readableRecords(bytes).batches()) {
      for (var record : batch) {
        Object value =
            batch.isControlBatch()
                ? ControlRecordType.parse(record.key())
                : StandardCharsets.UTF_8.decode(record.value());
        records.add(record.offset() + ":" + value);
      }
    }
    return records;
  }

  /** Kills brokers 2 and 3, and waits until broker 1 is the whole ISR. */
  static void leaveFirstBrokerAlone(ClusterDriver cluster, String topic) {
    cluster.broker(2).kill();
    cluster.broker(3).kill();
    cluster.await(() -> cluster.isr(topic).size() == 1);
  }

  /** Replaces broker 1 by broker 2, which loses what broker 1 has committed alone. */
  static void electSecondBrokerUncleanly(ClusterDriver cluster, String topic) {
    cluster.broker(1).kill();
    cluster.broker(2).start();
    cluster.await(() -> cluster.state(topic).leader == 2);
  }

  /** Waits until a broker leads in the controller's epoch, and returns its role. */
  static PartitionLeader awaitLeader(ClusterDriver cluster, String topic) {
    cluster.await(() -> {
      PartitionRegistration state = cluster.state(topic);
      return state.hasLeader()
          && cluster.leads(state.leader, topic)
          && cluster.role(state.leader, topic).leaderEpoch() == state.leaderEpoch;
    });
    return cluster.leader(cluster.state(topic).leader, topic);
  }

  static Object write(ClusterDriver cluster, String topic, String... values) {
    int leader = awaitLeader(cluster, topic).brokerId();
    return cluster.awaitResult(cluster.produce(leader, topic, -1, 10_000, values));
  }

  static List<String> read(ClusterDriver cluster, String topic) {
    return cluster.read(awaitLeader(cluster, topic).brokerId(), topic);
  }

  /** Waits until every running replica of both clusters has committed the same bytes. */
  void awaitEqual(String topic) {
    for (int i = 0; !areEqual(topic); i++) {
      assertThat(i).as("polls for equal logs").isLessThan(1_200);
      source.runForMs(50);
    }
  }

  private boolean areEqual(String topic) {
    return Stream.of(source, mirror)
            .flatMap(cluster ->
                ALL.stream()
                    .filter(id -> cluster.broker(id).isRunning())
                    .map(id -> committedBytes(cluster, id, topic)))
            .distinct()
            .count()
        == 1;
  }

  private static Object committedBytes(ClusterDriver cluster, int id, String topic) {
    PartitionReplica role = cluster.role(id, topic);
    if (role == null || role.highWatermark() < role.log().logEndOffset()) {
      return new Object();
    }
    try {
      return ReplicaLog.read(
          cluster.broker(id).metadataLogDir(), topic, 0, role.log().logStartOffset());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  MirrorStatus status(String topic) {
    return mirror.broker(awaitLeader(mirror, topic).brokerId()).insight().mirror(topic, 0);
  }

  MirrorProblem awaitProblem(String topic, MirrorProblem.Kind kind) {
    for (int i = 0; i < 600; i++) {
      MirrorProblem problem = status(topic).problem();
      if (problem != null && problem.kind() == kind) {
        return problem;
      }
      mirror.runForMs(100);
    }
    throw new AssertionError("expected " + kind + ", but the mirror has " + status(topic));
  }

  /** Blocks all traffic between the clusters until {@link ClusterDriver#heal}. */
  void cut() {
    for (int one : ALL) {
      ALL.forEach(other ->
          source.cluster().network.cut(source.broker(one).host(), mirror.broker(other).host()));
    }
  }

  static List<LostTail> lostTails(ClusterDriver cluster, int id, String topic) throws IOException {
    return LostTails.listedIn(cluster.role(id, topic).log().dir());
  }
}
