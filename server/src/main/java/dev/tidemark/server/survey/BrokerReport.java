package dev.tidemark.server.survey;

import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.metadata.BackupKeys;
import dev.tidemark.metadata.CordonedBrokers;
import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.server.call.SnapshotCall;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.jspecify.annotations.Nullable;

/**
 * One broker's configs, log directories and replication snapshot.
 *
 * @param logDirs with their partitions only if one of them is {@linkplain DiskUsage#mayBeLow
 *     perhaps low} on space
 * @param snapshot null if the broker runs Apache Kafka or Tidemark 0.1.0
 */
public record BrokerReport(
    Node node,
    Map<String, String> configs,
    List<DescribeLogDirsResult> logDirs,
    @Nullable ReplicationSnapshot snapshot) {
  /**
   * Longer than the usual timeout: the broker is known to respond by now, and its first snapshot
   * has to load the JSON library.
   */
  private static final int SNAPSHOT_TIMEOUT_MS = 15_000;

  private static final String LEASE = "tidemark.leader.lease";
  private static final String SELECTOR = "replica.selector.class";
  private static final String VOTERS = "controller.quorum.voters";
  private static final String CONTROLLERS = "controller.quorum.bootstrap.servers";
  private static final List<String> KEYS =
      List.of(
          LEASE,
          VOTERS,
          CONTROLLERS,
          SELECTOR,
          CordonedBrokers.KEY,
          BackupKeys.TIMESTAMP,
          BackupKeys.MAX_AGE,
          RemoteKeys.URL,
          SupportedConfigs.TIDEMARK_SINGLE_MACHINE.name(),
          "leader.replication.throttled.rate",
          "follower.replication.throttled.rate");

  static BrokerReport fetch(ClusterCalls calls, Node node, SnapshotQuery query) throws IOException {
    Map<String, String> configs =
        calls
            .configs(node, ConfigResource.Type.BROKER, List.of(node.idString()), KEYS)
            .getOrDefault(node.idString(), Map.of());
    List<DescribeLogDirsResult> dirs = logDirs(calls, node, new DescribeLogDirsRequestData());
    ReplicationSnapshot snapshot =
        calls.isTidemark()
            ? SnapshotCall.fetch(calls.caller(), node, query, SNAPSHOT_TIMEOUT_MS).orElse(null)
            : null;
    if (dirs.stream().anyMatch(dir -> DiskUsage.of(dir, snapshot).mayBeLow())) {
      var withSizes = new DescribeLogDirsRequestData().setTopics(null);
      PrivateField.CLOSED_BYTES.putFlag(withSizes);
      dirs = logDirs(calls, node, withSizes);
    }
    return new BrokerReport(node, configs, dirs, snapshot);
  }

  private static List<DescribeLogDirsResult> logDirs(
      ClusterCalls calls, Node node, DescribeLogDirsRequestData request) throws IOException {
    PrivateField.STRAYS.putFlag(request);
    PrivateField.WAITING_COPIES.putFlag(request);
    var response = (DescribeLogDirsResponseData) calls.call(node, request, ClusterCalls.TIMEOUT_MS);
    ClusterCalls.check("DescribeLogDirs", response.errorCode(), null);
    return response.results();
  }

  /**
   * Returns whether the broker reports that its leaders serve without a lease. Tidemark 0.1.0 does
   * not report that.
   */
  public boolean isLeaseOff() {
    return "off".equalsIgnoreCase(configs.get(LEASE));
  }

  /** Where this broker is configured to find the controllers; empty if it does not say. */
  public String controllerAddresses() {
    String voters = configs.getOrDefault(VOTERS, "");
    return voters.isBlank() ? configs.getOrDefault(CONTROLLERS, "") : voters;
  }

  boolean allowsFollowerReads() {
    return !configs.getOrDefault(SELECTOR, "").isBlank();
  }

  /** Whether the broker is meant to get no replicas. */
  public boolean isCordoned() {
    return !configs.getOrDefault(CordonedBrokers.KEY, "").isBlank();
  }

  public boolean isOnSingleMachine() {
    return Boolean.parseBoolean(configs.get(SupportedConfigs.TIDEMARK_SINGLE_MACHINE.name()));
  }
}
