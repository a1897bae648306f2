package dev.tidemark.quorum;

import dev.tidemark.protocol.PeerTraffic;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.metrics.Metrics;

/**
 * A node's measurements of the metadata quorum, under KRaft's names (KIP-595).
 *
 * @param state such as {@code leader}, {@code follower} or {@code observer}
 * @param raft the numbers of the group {@code raft-metrics}
 * @param channel the totals of the group {@code raft-channel-metrics}
 */
public record QuorumMetrics(String state, Map<String, Number> raft, Map<String, Long> channel) {
  static QuorumMetrics of(Metrics metrics, PeerTraffic traffic) {
    String state = "unattached";
    Map<String, Number> raft = new TreeMap<>();
    for (var metric : metrics.metrics().values()) {
      String name = metric.metricName().name();
      // Raft's poll never blocks here, so its idle ratio means nothing.
      if (metric.metricName().group().equals("raft-metrics")
          && !name.equals("poll-idle-ratio-avg")) {
        Object value = metric.metricValue();
        if (value instanceof Number number) {
          raft.put(name, number);
        } else if (name.equals("current-state")) {
          state = value.toString();
        }
      }
    }
    return new QuorumMetrics(state, raft, traffic.totals());
  }
}
