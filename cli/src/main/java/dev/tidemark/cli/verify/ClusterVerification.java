package dev.tidemark.cli.verify;

import dev.tidemark.cli.verify.ReplicaComparison.Bounds;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.repair.scrub.CheckField;
import dev.tidemark.repair.scrub.CheckQuery;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.OffsetListing;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Compares the replicas of one partition after another, at a limited read rate, and reports
 * progress.
 */
public final class ClusterVerification {
  private static final int TIMEOUT_MS = 30_000;
  private static final int LIST_OFFSETS_VERSION = 7;
  private static final long PROGRESS_NS = TimeUnit.SECONDS.toNanos(2);

  private final Caller caller;
  private final Survey survey;
  private final List<TopicPartition> partitions;
  private final Map<TopicPartition, Map<Integer, ReplicaStatus>> replicas;
  private final List<ReplicaDifference> differences;
  private final double bytesPerSecond;
  private final Consumer<String> progress;
  private final List<PartitionVerdict> verdicts = new ArrayList<>();
  private final Set<String> deniedTopics = new HashSet<>();
  private final double totalBytes;

  /**
   * The brokers that failed to respond, with the reason. They are not called again, so a hung
   * broker costs one timeout rather than one per partition.
   */
  private final Map<Integer, String> unreachable = new HashMap<>();

  private long bytesRead;
  private long lastProgressNs = System.nanoTime();

  public ClusterVerification(
      Caller caller,
      Survey survey,
      List<TopicPartition> partitions,
      double bytesPerSecond,
      Consumer<String> progress) {
    this.caller = caller;
    this.survey = survey;
    this.partitions = partitions;
    this.replicas = survey.replicas();
    this.differences = survey.differences();
    this.bytesPerSecond = bytesPerSecond;
    this.progress = progress;
    this.totalBytes =
        (double)
            partitions.stream()
                .flatMap(one -> replicas.getOrDefault(one, Map.of()).values().stream())
                .mapToLong(ReplicaStatus::sizeBytes)
                .sum();
  }

  /** Blocks, and returns the verdicts in the order of the partitions. */
  public List<PartitionVerdict> run() throws InterruptedException {
    for (TopicPartition partition : partitions) {
      verdicts.add(comparison(partition).run());
    }
    return verdicts;
  }

  /** The topics for which a broker denied access during {@link #run}. */
  public Set<String> deniedTopics() {
    return deniedTopics;
  }

  private ReplicaComparison comparison(TopicPartition partition) {
    Map<Integer, Bounds> bounds = new HashMap<>();
    replicas
        .getOrDefault(partition, Map.of())
        .forEach(
            (id, one) -> bounds.put(id, new Bounds(one.logStartOffset(), one.highWatermark())));
    boolean isCompacted =
        survey
            .topicConfigs()
            .getOrDefault(partition.topic(), Map.of())
            .getOrDefault("cleanup.policy", "")
            .contains("compact");
    ReplicaComparison comparison =
        new ReplicaComparison(this::check, partition, isCompacted, bounds);
    for (int id : Objects.requireNonNull(survey.partitions().get(partition)).replicas()) {
      if (!bounds.containsKey(id)) {
        comparison.skip(
            id,
            survey.reports().containsKey(id)
                ? "the broker does not report this replica"
                : "the broker is down or does not respond");
      }
    }
    for (ReplicaDifference one : differences) {
      if (one.topic().equals(partition.topic()) && one.partition() == partition.partition()) {
        comparison.add(one);
      }
    }
    findEarlyDeletions(partition, comparison);
    return comparison;
  }

  private void findEarlyDeletions(TopicPartition partition, ReplicaComparison comparison) {
    Map<Integer, ReplicaStatus> all = replicas.getOrDefault(partition, Map.of());
    int leaderId = Objects.requireNonNull(survey.partitions().get(partition)).leader();
    ReplicaStatus leader = all.get(leaderId);
    // The replicas of a tiered topic may each start anywhere in what the bucket has.
    if (leader == null || leader.mirror() != null || leader.remote() != null) {
      return;
    }
    try {
      for (var entry : all.entrySet()) {
        long startOffset = entry.getValue().logStartOffset();
        if (startOffset > leader.logStartOffset()) {
          EarlyDeletion.firstMissing(
                  survey.topicConfigs().getOrDefault(partition.topic(), Map.of()),
                  startOffset,
                  entry.getValue().sizeBytes(),
                  System.currentTimeMillis(),
                  timestampMs -> offsetFor(leaderId, partition, timestampMs))
              .ifPresent(
                  offset -> comparison.addEarlyDeletion(entry.getKey(), offset, startOffset));
        }
      }
    } catch (IOException e) {
      comparison.skip(leaderId, ClusterCalls.reason(e));
    }
  }

  private long offsetFor(int leaderId, TopicPartition partition, long timestampMs)
      throws IOException {
    var request = OffsetListing.request(List.of(partition), timestampMs);
    var result =
        OffsetListing.onlyResult(call(survey.broker(leaderId), request, LIST_OFFSETS_VERSION));
    ClusterCalls.check("ListOffsets", result.errorCode(), null);
    return result.offset();
  }

  private RangeCheck check(int brokerId, CheckQuery query)
      throws IOException, InterruptedException {
    long startNs = System.nanoTime();
    ApiMessage response =
        call(survey.broker(brokerId), CheckField.request(query), CheckField.VERSION);
    Errors error = Errors.forCode(((DescribeLogDirsResponseData) response).errorCode());
    if (error.exception() instanceof AuthorizationException) {
      deniedTopics.add(query.topic());
    }
    RangeCheck check = CheckField.checkIn(response);
    bytesRead += check.bytesRead();
    TimeUnit.NANOSECONDS.sleep(
        (long) (check.bytesRead() * 1e9 / bytesPerSecond) - (System.nanoTime() - startNs));
    if (System.nanoTime() - lastProgressNs >= PROGRESS_NS) {
      lastProgressNs = System.nanoTime();
      progress.accept(
          "Read %s of about %s; %d of %d partitions done."
              .formatted(
                  Phrases.megabytes((double) bytesRead),
                  Phrases.megabytes(totalBytes),
                  verdicts.size(),
                  partitions.size()));
    }
    return check;
  }

  private ApiMessage call(Node broker, ApiMessage request, int version) throws IOException {
    if (!unreachable.containsKey(broker.id())) {
      try {
        return caller.call(broker.host(), broker.port(), request, version, TIMEOUT_MS);
      } catch (IOException e) {
        unreachable.put(broker.id(), Objects.toString(e.getMessage(), "connection closed"));
      }
    }
    throw new IOException("the broker stopped responding: " + unreachable.get(broker.id()));
  }
}
