package dev.tidemark.server.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.logdir.WaitingCopy;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.replica.stats.FollowerStatus;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.replica.stats.Throughput;
import dev.tidemark.server.survey.BrokerReport;
import dev.tidemark.server.survey.ControllerReport;
import dev.tidemark.server.survey.Survey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.junit.jupiter.api.Test;

class DoctorTest {
  private final Map<String, LostTailEntry> tails = new TreeMap<>();

  private void addTail(String topic, int partition, LostTailEntry.State state, long lost) {
    tails.put(
        topic + partition,
        new LostTailEntry(
            topic, partition, "0-1", state, 2, 0, 0, 1, 0, lost, lost, 0, 0, 0, 0, 0));
  }

  /** Broker 1's disk is 90% full, and broker 2 is down. */
  private Diagnosis diagnose(WaitingCopy... waiting) {
    Node first = new Node(1, "", 0);
    var disk = new DescribeLogDirsResult().setTotalBytes(100).setUsableBytes(10);
    WaitingCopy.putAll(List.of(waiting), disk);
    Survey survey =
        new Survey(
            true,
            List.of(first, new Node(2, "", 0, null, true)),
            Map.of(),
            Map.of(),
            Map.of(1, new BrokerReport(first, Map.of(), List.of(disk), null)),
            Map.of(),
            new ControllerReport(1, List.of(1), List.of(), Map.of()),
            false);
    return Doctor.examine(survey, tails, List.of(), List.of());
  }

  @Test
  void aDeadBrokerIsOneCauseThatNamesTheKnownLossAndCountsInternalPartitions() {
    for (int i = 0; i < 25; i++) {
      addTail("__consumer_offsets", i, LostTailEntry.State.UNCONFIRMED, 0);
      addTail("orders", i, LostTailEntry.State.UNCONFIRMED, i == 9 ? 4 : 0);
    }

    Diagnosis diagnosis = diagnose();

    assertThat(diagnosis.causes())
        .extracting(Cause::check)
        .containsExactly("broker-fenced", "disk-full");
    assertThat(diagnosis.causes().get(0).message()).contains("orders-9 and 24 more may be lost");
    assertThat(diagnosis.causes().get(0).consequences())
        .hasSize(7)
        .endsWith("lost-tail: 20 more.", "In internal topics: 25 lost-tail.");
    assertThat(diagnosis.findings()).hasSize(52);
  }

  @Test
  void aRepairThatWaitsForSpaceSaysHowMuchItNeedsAndWhatToDelete() {
    assertThat(diagnose(new WaitingCopy("orders", 3, 700_000_000, false)).causes())
        .filteredOn(cause -> cause.check().equals("repair-needs-space"))
        .singleElement()
        .satisfies(cause -> {
          assertThat(cause.message()).contains("needs 700");
          assertThat(cause.remedy()).contains("delete the directory orders-3 on broker 1");
        });
  }

  @Test
  void aLostTailThatWaitsForSpaceIsNotOfferedForDeletion() {
    assertThat(diagnose(new WaitingCopy("orders", 3, 700_000_000, true)).causes())
        .filteredOn(cause -> cause.check().equals("repair-needs-space"))
        .singleElement()
        .matches(
            cause -> cause.message().contains("lost tail") && !cause.remedy().contains("delete"));
  }

  @Test
  void anEarlierLossIsNotBlamedOnTheCurrentOutage() {
    addTail("orders", 0, LostTailEntry.State.UNCONFIRMED, 9);
    addTail("orders", 1, LostTailEntry.State.EXACT, 1);

    assertThat(diagnose().causes())
        .extracting(Cause::subject)
        .containsExactly("broker 2", "orders-1", "broker 1");
  }

  @Test
  void theRemedyForALostTailNamesTheOptionsThatReplayRequires() {
    addTail("orders", 0, LostTailEntry.State.EXACT, 1);

    assertThat(diagnose().causes().get(1).remedy()).contains("--all or --offsets");
  }

  @Test
  void aStalledHighWatermarkIsAConsequenceOfTheFollowerThatItWaitsFor() {
    var held = new FollowerStatus(3, true, 5, 4, 400, 10_000, Throughput.ZERO, 10_000);
    var leader =
        new LeaderStatus(List.of(1, 3), 2, false, Throughput.ZERO, 0, 10_000, List.of(held));
    List<Observation> found = new ArrayList<>();
    for (String topic : List.of("orders", "payments")) {
      ReplicationChecks.checkLeader(
          new ReplicaStatus(topic, 0, 1, 0, 0, 5, 5, 9, 900, 0, false, leader, null, null, null),
          leader,
          follower -> false,
          found);
    }

    List<Cause> causes = CauseGroup.of(found).stream().map(CauseGroup::summary).toList();

    assertThat(causes).extracting(Cause::check).containsExactly("apply-below-write");
    assertThat(causes.get(0).severity().name()).isEqualTo("CRITICAL");
    assertThat(causes.get(0).consequences()).hasSize(3);
  }
}
