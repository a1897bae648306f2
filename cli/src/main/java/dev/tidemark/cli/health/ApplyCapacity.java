package dev.tidemark.cli.health;

import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.protocol.batch.StoredRecords;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.survey.BatchFetch;
import dev.tidemark.server.survey.BrokerReport;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;

/**
 * Estimates how fast a follower could replicate. The measured rate of an in-sync follower does not
 * show this, since it just equals the write rate.
 */
public final class ApplyCapacity {
  private static final int MAX_FETCHES = 64;
  private static final long MAX_PROBE_NS = 1_000_000_000;

  private final Caller caller;
  private final Survey survey;
  private final Map<TopicPartition, Double> probed = new HashMap<>();

  public ApplyCapacity(Caller caller, Survey survey) {
    this.caller = caller;
    this.survey = survey;
  }

  /**
   * Returns the replication throttle in bytes per second if one covers any of the partitions;
   * otherwise infinity.
   */
  double throttle(int follower, List<ReplicaStatus> leaders) {
    double limit = Double.POSITIVE_INFINITY;
    Map<Integer, Double> byLeader = new HashMap<>();
    for (ReplicaStatus replica : leaders) {
      limit = Math.min(limit, throttle("follower", follower, replica));
      byLeader.merge(
          replica.leaderId(), throttle("leader", replica.leaderId(), replica), Math::min);
    }
    if (byLeader.size() > 1) {
      byLeader.remove(follower); // other brokers take over the partitions that it leads
    }
    return Math.min(limit, byLeader.values().stream().mapToDouble(rate -> rate).sum());
  }

  private double throttle(String side, int broker, ReplicaStatus replica) {
    String list =
        survey
            .topicConfigs()
            .getOrDefault(replica.topic(), Map.of())
            .getOrDefault(side + ".replication.throttled.replicas", "");
    boolean covered =
        Arrays.stream(list.split(","))
            .map(String::strip)
            .anyMatch(
                entry -> entry.equals("*") || entry.equals(replica.partition() + ":" + broker));
    BrokerReport report = survey.reports().get(broker);
    String rate =
        report == null ? null : report.configs().get(side + ".replication.throttled.rate");
    return covered && rate != null ? Double.parseDouble(rate) : Double.POSITIVE_INFINITY;
  }

  /**
   * Measures bytes per second by reading the start of the largest log one Fetch at a time, as a
   * follower does.
   */
  double fetchRate(List<ReplicaStatus> leaders) throws IOException {
    ReplicaStatus largest =
        Collections.max(leaders, Comparator.comparingLong(ReplicaStatus::sizeBytes));
    Double rate = probed.get(largest.topicPartition());
    if (rate == null) {
      rate = probe(largest);
      probed.put(largest.topicPartition(), rate);
    }
    return rate;
  }

  private double probe(ReplicaStatus replica) throws IOException {
    Node leader = survey.broker(replica.leaderId());
    long offset = replica.logStartOffset();
    // Untimed, because the first fetch loads classes.
    if (BatchFetch.from(caller, leader, replica.topicPartition(), offset) == null) {
      throw new IOException(
          replica.topicPartition()
              + " has no committed records to measure a fetch with; give --apply-rate");
    }
    long startNs = System.nanoTime();
    long bytes = 0;
    for (int i = 0;
        i < MAX_FETCHES
            && offset < replica.highWatermark()
            && System.nanoTime() - startNs < MAX_PROBE_NS;
        i++) {
      ByteBuffer batches = BatchFetch.from(caller, leader, replica.topicPartition(), offset);
      if (batches == null) {
        break;
      }
      bytes += batches.remaining();
      offset = StoredRecords.nextOffset(batches);
    }
    return bytes * 1e9 / (System.nanoTime() - startNs);
  }
}
