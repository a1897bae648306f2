package dev.tidemark.server.diagnosis;

import dev.tidemark.metadata.LastBackup;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.survey.BrokerReport;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.HangingTransaction;
import dev.tidemark.server.survey.HiddenTopics;
import dev.tidemark.server.survey.LostTailCalls;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Node;

/** Runs all checks on a survey. */
public final class Doctor {
  private Doctor() {}

  /**
   * Surveys and examines a cluster. Blocks; the requests do not grow in number with its healthy
   * partitions.
   */
  public static Diagnosis diagnose(ClusterCalls calls) throws IOException {
    return examine(calls).diagnosis();
  }

  static Examination examine(ClusterCalls calls) throws IOException {
    Survey survey = Survey.take(calls, SnapshotQuery.TROUBLED);
    survey.requireAuthorized();
    List<String> unknown = new ArrayList<>(blindSpots(survey));
    Map<String, LostTailEntry> lostTails =
        survey.tidemark()
            ? new LostTailCalls(calls.caller()).listAll(survey, unknown::add)
            : Map.of();
    List<HangingTransaction> hanging = List.of();
    try {
      hanging = HangingTransaction.findAll(calls, survey);
    } catch (IOException e) {
      unknown.add("Hanging transactions: " + ClusterCalls.reason(e).replaceFirst("\\.?$", "."));
    }
    return runChecks(
        survey, LostTailChecks.latestFirst(calls, survey, lostTails), hanging, unknown);
  }

  /** Examines what has been surveyed. {@code lostTails} are keyed by their ids. */
  public static Diagnosis examine(
      Survey survey,
      Map<String, LostTailEntry> lostTails,
      List<HangingTransaction> hanging,
      List<String> unknown) {
    return runChecks(survey, lostTails, hanging, unknown).diagnosis();
  }

  /** The order of the checks ranks causes of equal severity. */
  private static Examination runChecks(
      Survey survey,
      Map<String, LostTailEntry> lostTails,
      List<HangingTransaction> hanging,
      List<String> unknown) {
    List<Observation> found = new ArrayList<>();
    List<Observation> risks = new ArrayList<>();
    NodeChecks.run(survey, found, risks);
    if (survey.hidesTopics()) {
      found.add(
          Observation.of(
              Severity.CRITICAL,
              "topics-hidden",
              "cluster",
              HiddenTopics.CAUSE + ", so their partitions may be offline or under-replicated.",
              "Have an administrator run: tidemark acl add --principal USER --operation describe,describe-configs --topic '*'. Also look for deny ACLs.",
              "tidemark acl list"));
    }
    survey.snapshots().forEach(snapshot -> ReplicationChecks.checkRecords(snapshot, found));
    LostTailChecks.run(lostTails, found);
    hanging.forEach(one -> found.add(Observation.of(hanging(one)).in(one.topic()).grouped()));
    TopicChecks.checkIsrs(survey, found);
    TopicChecks.checkRestores(survey, found);
    survey
        .snapshots()
        .forEach(one -> one.stuck().forEach(stuck -> found.add(QueueChecks.of(stuck))));
    LinkChecks.run(survey, found);
    RemoteChecks.run(survey, found);
    survey.snapshots().forEach(snapshot -> HealingChecks.run(snapshot, found));
    Optional<LastBackup> backup = BackupChecks.lastBackup(survey);
    backup.ifPresent(last -> BackupChecks.run(last, found));
    found.addAll(risks);
    QueuedMoves queued = new QueuedMoves(survey);
    survey
        .snapshots()
        .forEach(snapshot -> ReplicationChecks.checkProgress(snapshot, queued, found));

    ToleranceChecks.run(survey, found);
    TopicChecks.checkContracts(survey, found);
    return new Examination(
        survey.brokers().size(),
        survey.partitions().size(),
        CauseGroup.of(found),
        unknown,
        survey.tolerance(),
        backup.orElse(null));
  }

  /** Returns what could not be checked, and why. */
  private static List<String> blindSpots(Survey survey) {
    String checks =
        "follower lag, apply rates, stalled high watermarks, commit latency or recent elections";
    if (!survey.tidemark()) {
      return List.of(
          "Apache Kafka's admin API does not report " + checks + "; use its JMX metrics.",
          "Apache Kafka keeps no lost tails.",
          "Hanging transactions on Apache Kafka; use kafka-transactions.sh find-hanging.");
    }
    List<String> gaps = new ArrayList<>();
    for (Node node : survey.brokers()) {
      BrokerReport report = survey.reports().get(node.id());
      if (report == null) {
        gaps.add("Broker " + node.id() + " did not report its disks, replicas or lost tails.");
      } else if (report.snapshot() == null) {
        gaps.add("Broker " + node.id() + " is too old to report " + checks + ".");
      }
    }
    return Collections.unmodifiableList(gaps);
  }

  private static Finding hanging(HangingTransaction transaction) {
    return new Finding(
        Severity.CRITICAL,
        "hanging-transaction",
        transaction.topicPartition().toString(),
        "No coordinator will end the transaction of producer %d, so read_committed stops at offset %d."
            .formatted(transaction.producerId(), transaction.startOffset()),
        "Abort it.",
        "tidemark transaction abort-hanging");
  }
}
