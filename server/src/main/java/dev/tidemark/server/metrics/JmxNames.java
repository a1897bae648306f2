package dev.tidemark.server.metrics;

import io.prometheus.metrics.model.snapshots.Labels;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;

/**
 * Maps a metric's Prometheus name back to Kafka's MBean: the inverse of the JMX exporter's rules,
 * which lose the case of the names.
 */
final class JmxNames {
  /** Each row has a domain, a type, and names of MBeans with one metric each. */
  private static final String NAMED =
      """
      kafka.cluster Partition AtMinIsr UnderMinIsr InSyncReplicasCount ReplicasCount LastStableOffsetLag
      kafka.controller ControllerStats UncleanLeaderElectionsPerSec
      kafka.controller KafkaController ActiveControllerCount ActiveBrokerCount FencedBrokerCount
      kafka.controller KafkaController GlobalTopicCount GlobalPartitionCount OfflinePartitionsCount
      kafka.log Log Size NumLogSegments LogStartOffset LogEndOffset
      kafka.log LogManager OfflineLogDirectoryCount
      kafka.network RequestMetrics RequestsPerSec TotalTimeMs
      kafka.network SocketServer NetworkProcessorAvgIdlePercent
      kafka.server BrokerTopicMetrics MessagesInPerSec BytesInPerSec BytesOutPerSec
      kafka.server BrokerTopicMetrics TotalProduceRequestsPerSec TotalFetchRequestsPerSec
      kafka.server BrokerTopicMetrics FailedProduceRequestsPerSec FailedFetchRequestsPerSec
      kafka.server BrokerTopicMetrics RemoteLogSizeBytes RemoteCopyLagBytes
      kafka.server KafkaRequestHandlerPool RequestHandlerAvgIdlePercent
      kafka.server KafkaServer BrokerState linux-disk-read-bytes linux-disk-write-bytes
      kafka.server ReplicaManager LeaderCount PartitionCount OfflineReplicaCount UnderReplicatedPartitions
      kafka.server ReplicaManager UnderMinIsrPartitionCount AtMinIsrPartitionCount
      kafka.server ReplicaManager IsrShrinksPerSec IsrExpandsPerSec PartitionsWithLateTransactionsCount
      kafka.server ShareGroupMetrics RecordAcknowledgementsPerSec
      kafka.server SharePartitionMetrics InFlightMessageCount
      """;

  /** The types in {@code kafka.server} whose MBeans have one attribute per metric, by prefix. */
  private static final Map<String, String> GROUPS =
      Map.of(
          "kafka_server_raftmetrics_",
          "raft-metrics",
          "kafka_server_raftchannelmetrics_",
          "raft-channel-metrics",
          "kafka_server_socketservermetrics_",
          "socket-server-metrics");

  private static final Pattern UNQUOTED = Pattern.compile("[\\w.-]+");
  private static final Map<String, String> BEANS = beans();

  private JmxNames() {}

  /**
   * Where a metric appears.
   *
   * @param attribute null if the metric has the MBean to itself
   */
  record Target(String bean, @Nullable String attribute) {
    /**
     * The object name. Exporter rules match keys in Kafka's order, which has the topic before the
     * partition.
     */
    String nameWith(Labels labels) {
      StringBuilder name = new StringBuilder(bean);
      for (int i = labels.size() - 1; i >= 0; i--) {
        String value = labels.getValue(i);
        name.append(',')
            .append(labels.getName(i).replace("acktype", "ackType"))
            .append('=')
            .append(UNQUOTED.matcher(value).matches() ? value : ObjectName.quote(value));
      }
      return name + (bean.endsWith("socket-server-metrics") ? ",networkProcessor=0" : "");
    }
  }

  /** Returns null for the metrics that the JVM publishes itself, and for a second spelling. */
  static @Nullable Target of(String metric) {
    if (metric.startsWith("tidemark_")) {
      return new Target("tidemark:name=" + metric.substring("tidemark_".length()), null);
    }
    for (Map.Entry<String, String> group : GROUPS.entrySet()) {
      if (metric.startsWith(group.getKey())) {
        return new Target(
            "kafka.server:type=" + group.getValue(),
            metric.substring(group.getKey().length()).replace('_', '-'));
      }
    }
    String bean = BEANS.get(metric);
    return bean == null ? null : new Target(bean, null);
  }

  private static Map<String, String> beans() {
    Map<String, String> beans = new HashMap<>();
    for (String line : NAMED.lines().toList()) {
      String[] row = line.split(" ", -1);
      for (int i = 2; i < row.length; i++) {
        String metric =
            String.join("_", row[0], row[1], row[i])
                .replace("PerSec", "_total")
                .replace("Percent", "_percent")
                .replaceAll("[.-]", "_")
                .toLowerCase(Locale.ROOT);
        beans.put(metric, row[0] + ":type=" + row[1] + ",name=" + row[i]);
      }
    }
    return beans;
  }
}
