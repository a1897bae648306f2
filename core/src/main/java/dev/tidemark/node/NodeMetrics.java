package dev.tidemark.node;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.monitor.ShardMonitor;
import dev.tidemark.partition.HostedLogs;
import dev.tidemark.partition.HostedTopic;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.replica.Traffic;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What a node tells of itself when it is asked, under the names that dashboards for Apache Kafka
 * know from its JMX exporter. Nothing is computed until then. It covers one data shard, and is used
 * there; the node's values are the totals over all shards.
 */
public final class NodeMetrics {
  /** Partitions that are told of before others on the shard get their turn. */
  private static final int PARTITIONS_AT_A_TIME = 500;

  /** Kafka's number for a broker that serves. */
  private static final int RUNNING = 3;

  private static final List<String> NO_LABELS = List.of();

  private final Partitions partitions;

  private final RequestMetrics requests;
  private final HostedLogs logs;
  private final @Nullable ControllerMetrics controller;
  private final ShardMonitor replication;
  private final LongSupplier lateTransactionsBeforeMs;

  NodeMetrics(
      Partitions partitions,
      RequestMetrics requests,
      HostedLogs logs,
      @Nullable ControllerMetrics controller,
      ShardMonitor replication,
      LongSupplier lateTransactionsBeforeMs) {
    this.lateTransactionsBeforeMs = lateTransactionsBeforeMs;
    this.replication = replication;
    this.logs = logs;
    this.controller = controller;
    this.partitions = partitions;

    this.requests = requests;
  }

  /** Why clients are not served though the node runs; null when they are. */
  public @Nullable String whyNotServing() {
    return partitions.mayServe()
        ? null
        : "the broker has not heard from an active controller for too long to serve";
  }

  /** Tells of the shard as a whole; shard 0 adds what the node has once. */
  public void visitNode(MetricVisitor visitor) {
    if (controller != null) {
      visitor.gauge("kafka_server_kafkaserver_brokerstate", NO_LABELS, RUNNING);
      int offlineDirs = logs.folders().size() - logs.onlineFolders().size();
      gauge(visitor, "kafka_log_logmanager_offlinelogdirectorycount", offlineDirs);
      controller.visit(visitor);
    }
    visitReplicas(visitor);
    visitTraffic(visitor, NO_LABELS, partitions.traffic());
    requests.visit(visitor);
    replication.visit(visitor);
  }

  /** How many replicas are here, and how the partitions are that are led here. */
  private static final class ReplicaCounts {
    private int all;
    private int leaders;
    private int underReplicated;
    private int underMinIsr;
    private int atMinIsr;
    private int lateTransactions;

    void add(PartitionReplica role, long lateBeforeMs) {
      all++;
      if (role instanceof PartitionLeader leader) {
        leaders++;
        lateTransactions += leader.log().producers().hasTransactionIdleSince(lateBeforeMs) ? 1 : 0;
        underReplicated += leader.isUnderReplicated() ? 1 : 0;
        underMinIsr += leader.isBelowMinimum() ? 1 : 0;
        atMinIsr += leader.isAtMinimum() ? 1 : 0;
      }
    }
  }

  private void visitReplicas(MetricVisitor visitor) {
    ReplicaCounts counts = new ReplicaCounts();
    long lateBeforeMs = lateTransactionsBeforeMs.getAsLong();
    partitions.forEach(role -> counts.add(role, lateBeforeMs));
    int offline = partitions.offline().size();
    gauge(visitor, "kafka_server_replicamanager_leadercount", counts.leaders);
    gauge(visitor, "kafka_server_replicamanager_partitioncount", counts.all + offline);
    gauge(visitor, "kafka_server_replicamanager_underreplicatedpartitions", counts.underReplicated);
    gauge(visitor, "kafka_server_replicamanager_underminisrpartitioncount", counts.underMinIsr);
    gauge(visitor, "kafka_server_replicamanager_atminisrpartitioncount", counts.atMinIsr);
    gauge(
        visitor,
        "kafka_server_replicamanager_partitionswithlatetransactionscount",
        counts.lateTransactions);
    gauge(visitor, "kafka_server_replicamanager_offlinereplicacount", offline);
    visitor.counter(
        "tidemark_replica_truncations_below_high_watermark_total",
        NO_LABELS,
        partitions.traffic().truncationsBelowHighWatermark());
  }

  private static void gauge(MetricVisitor visitor, String name, long value) {
    visitor.gauge(name, NO_LABELS, value);
  }

  private static void visitTraffic(MetricVisitor visitor, List<String> labels, Traffic traffic) {
    String prefix = "kafka_server_brokertopicmetrics_";
    visitor.counter(prefix + "messagesin_total", labels, traffic.messagesIn());
    visitor.counter(prefix + "bytesin_total", labels, traffic.bytesIn());
    visitor.counter(prefix + "bytesout_total", labels, traffic.bytesOut());
    visitor.counter(prefix + "totalproducerequests_total", labels, traffic.produceRequests());
    visitor.counter(prefix + "totalfetchrequests_total", labels, traffic.fetchRequests());
    visitor.counter(
        prefix + "failedproducerequests_total", labels, traffic.failedProduceRequests());
    visitor.counter(prefix + "failedfetchrequests_total", labels, traffic.failedFetchRequests());
  }

  /**
   * Tells of the topics hosted here that follow {@code after}, or from the first one on, and of
   * their partitions; of a part of them when there are many.
   *
   * @return the name to go on after, or null at the end
   */
  public @Nullable String visitTopics(MetricVisitor visitor, @Nullable String after) {
    int told = 0;
    for (HostedTopic topic : partitions.topicsAfter(after)) {
      List<HostedReplica> hosted = topic.hosted();
      visitTraffic(visitor, List.of("topic", topic.name()), topic.traffic());
      hosted.forEach(partition -> visitLog(visitor, partition.log()));
      told += hosted.size();
      if (told >= PARTITIONS_AT_A_TIME) {
        return topic.name();
      }
    }
    return null;
  }

  private static void visitLog(MetricVisitor visitor, PartitionLog log) {
    List<String> labels =
        List.of("topic", log.id().topic(), "partition", String.valueOf(log.id().partition()));
    visitor.gauge("kafka_log_log_size", labels, log.sizeInBytes());
    visitor.gauge("kafka_log_log_numlogsegments", labels, log.segmentCount());
    visitor.gauge("kafka_log_log_logstartoffset", labels, log.logStartOffset());
    visitor.gauge("kafka_log_log_logendoffset", labels, log.logEndOffset());
  }
}
