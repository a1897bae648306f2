package dev.tidemark.sim;

import static dev.tidemark.sim.StoryChecks.requireEqual;
import static java.util.Objects.requireNonNull;

import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.quorum.ControllerStatus;
import dev.tidemark.quorum.StoredMetadata;
import dev.tidemark.sim.load.Requests;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * Takes an operator's and a client's steps around a quorum recovery. Nodes 1 to 3 are voters, and
 * node 4 is a broker.
 */
final class RecoveryDriver {
  private static final String COMBINED = "broker,controller";

  /** The nodes that have stopped because they met a recovered quorum. */
  final Set<Integer> superseded = new TreeSet<>();

  private final SimulatedCluster cluster;

  /** Formats the nodes without starting them. */
  RecoveryDriver(SimulatedCluster cluster, boolean hasStaticVoters, boolean takesSnapshots)
      throws IOException {
    Map<String, String> configs = new TreeMap<>(ClusterNode.SHIPPED_TIMEOUTS);
    configs.put("replica.lag.time.max.ms", "3000");
    this.cluster = cluster;
    if (hasStaticVoters) {
      configs.put(
          "controller.quorum.voters",
          "1@%s:9093,2@%s:9093,3@%s:9093"
              .formatted(cluster.hostOf(1), cluster.hostOf(2), cluster.hostOf(3)));
      configs.put("controller.quorum.bootstrap.servers", "(unset)");
    }
    if (takesSnapshots) {
      configs.put("metadata.log.max.record.bytes.between.snapshots", "1000");
    }
    cluster.formatted(List.of(COMBINED, COMBINED, COMBINED, "broker"), configs);
    for (ClusterNode node : cluster.all()) {
      node.reportFatalErrorsTo(
          reason -> reason.contains("tidemark quorum rejoin") && superseded.add(node.id()));
    }
  }

  StoredMetadata stored(int id) throws IOException {
    return StoredMetadata.read(cluster.node(id).metadataLogDir(), "CONTROLLER", List.of());
  }

  void recover(int id) throws IOException {
    cluster.runbook.recoverQuorum(cluster.node(id), stored(id));
  }

  void rejoinOnceStopped(int id) throws IOException {
    cluster.await("node " + id + " to stop", () -> superseded.contains(id));
    cluster.runbook.rejoinQuorum(cluster.node(id), status(1).lineage());
    startNode(id);
  }

  void startNode(int id) {
    cluster.node(id).start();
    cluster.await("node " + id + " to start", cluster.node(id)::isReady);
  }

  ControllerStatus status(int id) {
    var sent =
        cluster.send(
            id,
            ClusterNode.CONTROLLER_PORT,
            ApiKeys.FETCH,
            ControllerStatus.VERSION,
            ControllerStatus.request(cluster.clusterId()));
    cluster.await("the status", () -> !sent.isPending());
    return requireNonNull(ControllerStatus.of(requireNonNull(sent.response())));
  }

  void create(String topic, Integer... replicas) {
    create(topic, Map.of(), replicas);
  }

  void create(String topic, Map<String, String> more, Integer... replicas) {
    Map<String, String> configs = new TreeMap<>(more);
    configs.put("min.insync.replicas", "2");
    var request = AdminRequests.createTopic(topic, List.of(List.of(replicas)), configs);
    requireEqual(
        "CREATE_TOPICS for " + topic,
        AdminErrors.first(cluster.call(4, ApiKeys.CREATE_TOPICS, 7, request, ApiMessage.class)),
        Errors.NONE);
    cluster.scheduler.runForMs(1_000);
  }

  void electUncleanly(String topic) {
    var sent = cluster.runbook.electUncleanly(1, topic, 0);
    cluster.await("the election", () -> !sent.isPending());
    requireEqual(
        "ELECT_LEADERS for " + topic,
        AdminErrors.first(requireNonNull(sent.response())),
        Errors.NONE);
  }

  long newProducerId(int id) {
    var request = new InitProducerIdRequestData().setTransactionalId(null);
    var response =
        cluster.call(id, ApiKeys.INIT_PRODUCER_ID, 4, request, InitProducerIdResponseData.class);
    requireEqual("InitProducerId", Errors.forCode(response.errorCode()), Errors.NONE);
    return response.producerId();
  }

  /** Writes with acks=all at the leader that broker 4 knows. */
  void write(String topic, String value) {
    write(4, topic, value);
  }

  void write(int askedId, String topic, String value) {
    cluster.await(
        "min ISR",
        () ->
            state(askedId, topic).hasLeader()
                && state(askedId, topic).isr.length
                    >= Math.min(2, state(askedId, topic).replicas.length));
    cluster.scheduler.runForMs(500);
    requireEqual(
        "the write of " + value, produce(state(askedId, topic).leader, topic, value), Errors.NONE);
  }

  Errors produce(int id, String topic, String value) {
    return produce(id, topic, value, -1);
  }

  Errors produce(int id, String topic, String value, int acks) {
    var record = new SimpleRecord(cluster.node(id).machine().clock().wallMs(), Utils.utf8(value));
    var response =
        cluster.call(
            id,
            ApiKeys.PRODUCE,
            9,
            Requests.produce(topic, 0, acks, MemoryRecords.withRecords(Compression.NONE, record))
                .setTimeoutMs(10_000),
            ProduceResponseData.class);
    return Errors.forCode(
        response.responses().iterator().next().partitionResponses().get(0).errorCode());
  }

  /** The values in the files of a replica that serves. */
  List<String> read(int id, String topic) throws IOException {
    cluster.await(
        "the replica",
        () ->
            state(id, topic).hasLeader()
                && requireNonNull(cluster.node(id).insight()).replica(topic, 0) != null);
    return StoryChecks.valuesIn(cluster.node(id).directoryOf(topic + "-0"));
  }

  MetadataImage image(int id) {
    return requireNonNull(cluster.node(id).insight()).committed();
  }

  PartitionRegistration state(int id, String topic) {
    return requireNonNull(image(id).topics().getTopic(topic).partitions().get(0));
  }
}
