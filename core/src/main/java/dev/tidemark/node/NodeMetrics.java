package dev.tidemark.node;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.monitor.ShardMonitor;
import dev.tidemark.partition.HostedTopic;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.hosting.HostedLogs;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.replica.stats.TopicStats;
import dev.tidemark.share.ShareStats;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports a node's metrics under the names of Apache Kafka's JMX exporter, so that existing
 * dashboards work. Values are computed on demand. An instance covers one data shard and is used on
 * that shard; the node's values are the totals over all shards.
 */
public final class NodeMetrics {
  /** How many partitions to report before yielding to the shard's other events. */
  private static final int PARTITIONS_PER_PAGE = 500;

  private static final List<String> NO_LABELS = List.of();

  private final Partitions partitions;

  private final RequestMetrics requests;
  private final HostedLogs logs;
  private final @Nullable ControllerMetrics controller;
  private final ShardMonitor replication;
  private final ShareStats shares;
  private final LongSupplier lateTransactionsBeforeMs;

  NodeMetrics(
      Partitions partitions,
      RequestMetrics requests,
      HostedLogs logs,
      @Nullable ControllerMetrics controller,
      ShardMonitor replication,
      ShareStats shares,
      LongSupplier lateTransactionsBeforeMs) {
    this.shares = shares;
    this.lateTransactionsBeforeMs = lateTransactionsBeforeMs;
    this.replication = replication;
    this.logs = logs;
    this.controller = controller;
    this.partitions = partitions;

    this.requests = requests;
  }

  /** Why the running node does not serve clients; null if it does. */
  public @Nullable String notServingReason() {
    return partitions.proofs().isStrict() ? noLeaseReason() : null;
  }

  /** Why the running node's leaders cannot serve on their own; null if they can. */
  public @Nullable String noLeaseReason() {
    return partitions.mayServe()
        ? null
        : "the broker's lease has expired: no active controller has acknowledged its heartbeats";
  }

  /** Reports the shard's totals. Shard 0 adds the node-wide metrics. */
  public void visitNode(MetricVisitor visitor) {
    if (controller != null) {
      int offlineDirs = logs.logDirs().size() - logs.onlineLogDirs().size();
      gauge(visitor, "kafka_log_logmanager_offlinelogdirectorycount", offlineDirs);
      controller.visit(visitor);
    }
    visitReplicas(visitor);
    visitTopicStats(visitor, NO_LABELS, partitions.stats());
    requests.visit(visitor);
    replication.visit(visitor);
    shares.visit(visitor);
  }

  /** Counts the hosted replicas, and the states of the partitions led here. */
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
        lateTransactions +=
            !leader.link().isMirror()
                    && leader.log().producers().hasTransactionIdleSince(lateBeforeMs)
                ? 1
                : 0;
        underReplicated += leader.isUnderReplicated() ? 1 : 0;
        underMinIsr += leader.isUnderMinIsr() ? 1 : 0;
        atMinIsr += leader.isAtMinIsr() ? 1 : 0;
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
        partitions.stats().truncationsBelowHighWatermark());
  }

  private static void gauge(MetricVisitor visitor, String name, long value) {
    visitor.gauge(name, NO_LABELS, value);
  }

  private static void visitTopicStats(
      MetricVisitor visitor, List<String> labels, TopicStats stats) {
    String prefix = "kafka_server_brokertopicmetrics_";
    visitor.counter(prefix + "messagesin_total", labels, stats.messagesIn());
    visitor.counter(prefix + "bytesin_total", labels, stats.bytesIn());
    visitor.counter(prefix + "bytesout_total", labels, stats.bytesOut());
    visitor.counter(prefix + "totalproducerequests_total", labels, stats.produceRequests());
    visitor.counter(prefix + "totalfetchrequests_total", labels, stats.fetchRequests());
    visitor.counter(prefix + "failedproducerequests_total", labels, stats.failedProduceRequests());
    visitor.counter(prefix + "failedfetchrequests_total", labels, stats.failedFetchRequests());
  }

  /**
   * Reports the next page of hosted topics and their partitions.
   *
   * @param after the last topic of the previous page; null for the first page
   * @return the last topic of this page, or null at the end
   */
  public @Nullable String visitTopics(MetricVisitor visitor, @Nullable String after) {
    int reported = 0;
    for (HostedTopic topic : partitions.topicsAfter(after)) {
      List<HostedReplica> hosted = topic.hosted();
      visitTopicStats(visitor, List.of("topic", topic.name()), topic.stats());
      hosted.forEach(partition -> visitPartition(visitor, partition));
      reported += hosted.size();
      if (reported >= PARTITIONS_PER_PAGE) {
        return topic.name();
      }
    }
    return null;
  }

  private void visitPartition(MetricVisitor visitor, HostedReplica replica) {
    PartitionLog log = replica.log();
    List<String> labels =
        List.of("topic", log.id().topic(), "partition", String.valueOf(log.id().partition()));
    visitor.gauge("kafka_log_log_size", labels, log.sizeInBytes());
    visitor.gauge("kafka_log_log_numlogsegments", labels, log.files().segmentCount());
    PartitionReplica role = replica.role();
    visitor.gauge(
        "kafka_log_log_logstartoffset",
        labels,
        role == null ? log.logStartOffset() : partitions.clientLog(role).startOffset());
    visitor.gauge("kafka_log_log_logendoffset", labels, log.logEndOffset());
    PartitionLeader leader = replica.leader();
    if (leader != null) {
      visitor.gauge("kafka_cluster_partition_atminisr", labels, leader.isAtMinIsr() ? 1 : 0);
      visitor.gauge("kafka_cluster_partition_underminisr", labels, leader.isUnderMinIsr() ? 1 : 0);
    }
  }
}
