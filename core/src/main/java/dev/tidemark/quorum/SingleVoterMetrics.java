package dev.tidemark.quorum;

import dev.tidemark.protocol.PeerTraffic;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.metrics.MetricConfig;
import org.apache.kafka.common.metrics.stats.Avg;
import org.apache.kafka.common.metrics.stats.Rate;

/** Measures a {@link SingleVoterLog} as KRaft measures a leader without followers. */
final class SingleVoterMetrics {
  private final MetricConfig windows = new MetricConfig();
  private final Rate appends = new Rate();
  private final Avg commitLatency = new Avg();

  void onCommit(int records, long startMs, long nowMs) {
    appends.record(windows, records, nowMs);
    commitLatency.record(windows, (double) (nowMs - startMs), nowMs);
  }

  QuorumMetrics of(QuorumState state, long nowMs) {
    Map<String, Number> raft = new TreeMap<>();
    raft.put("current-leader", state.leaderId());
    raft.put("current-vote", state.leaderId());
    raft.put("current-epoch", state.leaderEpoch());
    raft.put("high-watermark", state.highWatermark());
    raft.put("log-end-offset", state.logEndOffset());
    raft.put("append-records-rate", appends.measure(windows, nowMs));
    raft.put("fetch-records-rate", 0);
    raft.put("commit-latency-avg", commitLatency.measure(windows, nowMs));
    return new QuorumMetrics("leader", raft, new PeerTraffic().totals());
  }
}
