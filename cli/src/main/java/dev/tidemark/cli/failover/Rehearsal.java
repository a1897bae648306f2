package dev.tidemark.cli.failover;

import static java.util.Objects.requireNonNull;

import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;

/** Runs one failover of a canary topic under load. It never stops a broker itself. */
public final class Rehearsal {
  /**
   * The parameters of a rehearsal.
   *
   * @param replicas the canary's brokers, its leader first
   * @param steady how long the load runs before the failover, and after the recovery
   * @param timeout the timeout of each wait
   */
  public record Options(
      List<Integer> replicas,
      boolean waitForKill,
      int recordsPerSecond,
      Duration steady,
      Duration timeout,
      Map<String, String> topicConfigs,
      Properties clientConfigs) {}

  private interface Condition {
    boolean holds() throws IOException;
  }

  private static final long POLL_MS = 20;
  private static final long PROGRESS_INTERVAL_MS = 10_000;

  private final ClusterCalls calls;
  private final Options options;
  private final Function<Survey, Collection<LostTailEntry>> lostTails;
  private final Consumer<String> progress;
  private final CanaryTopic topic;
  private final int leader;
  private final List<CanaryLoad> loads = new CopyOnWriteArrayList<>();
  private final long startNs = System.nanoTime();

  public Rehearsal(
      ClusterCalls calls,
      Options options,
      Function<Survey, Collection<LostTailEntry>> lostTails,
      Consumer<String> progress) {
    this.calls = calls;
    this.options = options;
    this.lostTails = lostTails;
    this.progress = progress;
    this.topic = new CanaryTopic(calls);
    this.leader = options.replicas().get(0);
  }

  /** Creates the canary topic, measures, and deletes the topic. */
  public RehearsalReport run() throws IOException, InterruptedException {
    topic.create(options.replicas(), options.topicConfigs());
    try (Cleanup cleanup =
        new Cleanup(() -> {
          loads.forEach(CanaryLoad::close);
          topic.delete();
        })) {
      cleanup.alsoOnExit();
      progress.accept(
          "Writing %d records/s each with acks=1 and acks=all to %s on brokers %s."
              .formatted(options.recordsPerSecond(), topic.name(), options.replicas()));
      for (TopicPartition partition : topic.partitions()) {
        loads.add(
            new CanaryLoad(
                partition,
                loads.isEmpty() ? "1" : "all",
                options.clientConfigs(),
                options.recordsPerSecond(),
                this::nowMs));
      }
      return measure();
    }
  }

  private RehearsalReport measure() throws IOException, InterruptedException {
    awaitRoundTrip("the first records");
    awaitRoundTrip("the records that queued up during startup");
    loads.forEach(CanaryLoad::startMeasuring);
    long warmMs = nowMs();
    Thread.sleep(options.steady().toMillis());
    long electedMs = options.waitForKill() ? awaitKill() : move();
    Survey survey = Survey.take(calls);
    // It was a crash if the new leader lists a lost tail, which it does unless the old leader
    // handed over its whole log.
    boolean crashed =
        options.waitForKill()
            && lostTails.apply(survey).stream().anyMatch(tail -> tail.topic().equals(topic.name()));
    int successor =
        requireNonNull(
                survey.partitions().get(topic.partitions().get(0)),
                "the temporary topic was deleted")
            .leader();
    progress.accept("Broker " + successor + " leads. Waiting for the clients to recover.");
    awaitRoundTrip("the clients to recover");
    Thread.sleep(options.steady().toMillis());
    long endMs = nowMs();
    loads.forEach(CanaryLoad::stopWriting);
    await("the last records", () -> loads.stream().allMatch(CanaryLoad::isDrained));
    long gapMs = loads.stream().mapToLong(CanaryLoad::longestGapMs).max().orElseThrow();
    long fromMs =
        Math.max(warmMs + Arrivals.BUCKET_MS, electedMs - gapMs - options.steady().toMillis())
            / Arrivals.BUCKET_MS
            * Arrivals.BUCKET_MS;
    List<RehearsalReport.Result> results =
        loads.stream().map(load -> load.result(fromMs, endMs)).toList();
    long clusterGapMs =
        loads.stream().mapToLong(load -> load.writerGapBeforeMs(electedMs)).max().orElseThrow();
    return new RehearsalReport(
        crashed ? "crash" : "planned-move",
        topic.name(),
        leader,
        successor,
        options.recordsPerSecond(),
        electedMs - fromMs,
        Arrivals.BUCKET_MS,
        results,
        Instant.now().truncatedTo(ChronoUnit.SECONDS).toString(),
        options.clientConfigs().getProperty("bootstrap.servers", ""),
        RehearsalVerdict.of(results, clusterGapMs, options.clientConfigs()));
  }

  /** Runs a planned failover, and returns the time at which the new leader was observed. */
  private long move() throws IOException, InterruptedException {
    Survey survey = Survey.take(calls);
    List<FailoverPlan.Move> moves = new ArrayList<>();
    for (TopicPartition partition : topic.partitions()) {
      FailoverPlan plan = FailoverPlan.ofPartition(survey, partition, options.replicas().get(1));
      if (plan.moves().isEmpty() || plan.moves().get(0).before().leader() != leader) {
        throw new IOException(
            "the cluster changed before the rehearsal could move the leader; run 'tidemark doctor'. "
                + String.join(" ", plan.blockers()));
      }
      moves.addAll(plan.moves());
    }
    Failover failover = new Failover(calls, survey, moves, options.timeout(), progress);
    failover.promote(true);
    long sincePromotionMs = 0;
    for (MoveProgress.Outcome outcome : failover.outcomes()) {
      if (outcome.error() != null) {
        throw new IOException(outcome.partition() + ": " + outcome.error());
      }
      sincePromotionMs =
          Objects.requireNonNullElse(outcome.rejoinedMs(), requireNonNull(outcome.promotedMs()))
              - outcome.promotedMs();
    }
    return nowMs() - sincePromotionMs;
  }

  private long awaitKill() throws IOException, InterruptedException {
    progress.accept("Kill broker " + leader + " now, and leave it down until the rehearsal ends.");
    await(
        "broker " + leader + " to be killed and replaced",
        () ->
            calls.partitions(List.of(topic.name())).values().stream()
                .allMatch(one -> one.leader() >= 0 && one.leader() != leader));
    return nowMs();
  }

  private void awaitRoundTrip(String awaited) throws IOException, InterruptedException {
    List<BooleanSupplier> trips = loads.stream().map(CanaryLoad::roundTrip).toList();
    await(awaited, () -> trips.stream().allMatch(BooleanSupplier::getAsBoolean));
  }

  private void await(String awaited, Condition condition) throws IOException, InterruptedException {
    long sinceMs = nowMs();
    long reportedMs = sinceMs;
    while (!condition.holds()) {
      loads.forEach(CanaryLoad::check);
      if (nowMs() - sinceMs > options.timeout().toMillis()) {
        throw new IOException(
            "timed out after %d s waiting for %s; raise --timeout, or run 'tidemark doctor'"
                .formatted(options.timeout().toSeconds(), awaited));
      }
      if (nowMs() - reportedMs > PROGRESS_INTERVAL_MS) {
        reportedMs = nowMs();
        progress.accept("Still waiting for " + awaited + ".");
      }
      Thread.sleep(POLL_MS);
    }
  }

  private long nowMs() {
    return (System.nanoTime() - startNs) / 1_000_000;
  }
}
