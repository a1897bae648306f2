package dev.tidemark.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.ReadConfig;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ContractTest {
  private static final BrokerFacts BROKERS =
      new BrokerFacts(Map.of(1, "", 2, "", 3, "", 4, "", 5, ""), true, true, true, false);

  private static Contract evaluate(
      int replicas, int isr, Map<String, String> configs, BrokerFacts brokers) {
    List<Integer> ids = List.of(1, 2, 3, 4, 5);
    var healthy =
        new PartitionFacts(0, 1, 0, ids.subList(0, replicas), ids.subList(0, replicas), List.of());
    var weakest =
        new PartitionFacts(
            1, isr == 0 ? -1 : 1, 0, healthy.replicas(), ids.subList(0, isr), List.of());
    return Contract.of("t", TopicRules.of(configs), List.of(healthy, weakest), brokers);
  }

  @ParameterizedTest
  @CsvSource({"3, tidemark healing", "1, tidemark topic set-replication-factor 3 t --wait"})
  void onlyATopicThatDoesNotGrowByItselfIsToldANumber(String target, String command) {
    assertThat(evaluate(1, 1, Map.of(DefaultReplicaMarks.TARGET, target), BROKERS).warnings())
        .filteredOn(one -> one.check().equals("single-replica"))
        .extracting(Finding::command)
        .containsExactly(command);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # replicas, ISR, min ISR, slack, unclean, broker losses, copies now, weakest link
          3, 3, 2, 0, false, 1, 3, not-synced
          3, 3, 1, 0, false, 0, 3, min-isr-one
          1, 1, 2, 0, false, 0, 1, single-replica
          3, 3, 3, 0, false, 2, 3, no-spare-replica
          3, 3, 2, 0, true,  0, 3, unclean-election-enabled
          3, 1, 2, 0, false, 1, 0, under-min-isr
          3, 0, 2, 0, false, 1, 0, offline
          3, 3, 2, 1, false, 1, 2, not-synced
          5, 5, 3, 2, false, 2, 3, not-synced
          5, 3, 2, 1, false, 1, 0, under-min-isr
          """)
  void durabilityIsThatOfTheWeakestPartition(
      int replicas,
      int isr,
      String minIsr,
      String slack,
      String unclean,
      int losses,
      int copies,
      String weakest) {
    Contract contract =
        evaluate(
            replicas,
            isr,
            Map.of(
                TopicRules.MIN_ISR, minIsr, TopicRules.SLACK, slack, TopicRules.UNCLEAN, unclean),
            BROKERS);
    assertThat(contract.durability())
        .extracting(Contract.Durability::brokerLosses)
        .containsExactly(-1, 0, losses);
    assertThat(contract.copiesNow()).isEqualTo(copies);
    assertThat(contract.warnings().get(0).check()).isEqualTo(weakest);
  }

  @ParameterizedTest
  @CsvSource({
    "3, min.insync.replicas, 1, true, at least 2 members and all of them",
    "3, min.insync.replicas, 3, true, at least 3 members",
    "5, tidemark.commit.slack, 2, true, at least 3 members and those that a commit needs",
    "3, unclean.leader.election.enable, true, false, unclean elections",
    "1, min.insync.replicas, 1, false, one replica"
  })
  void onlyATopicThatServesWithoutAQuorumHasTheException(
      int replicas, String key, String value, boolean serves, String statement) {
    WithoutQuorum promise =
        evaluate(replicas, replicas, Map.of(key, value), BROKERS).withoutQuorum();

    assertThat(promise.serves()).isEqualTo(serves);
    assertThat(promise.exception() != null).isEqualTo(serves);
    assertThat(promise.statement()).contains(statement);
  }

  @Test
  void racksFollowerReadsAndTheLeaseCount() {
    var brokers = new BrokerFacts(Map.of(1, "a", 2, "a", 3, "a", 4, "b"), true, false, false, true);
    Contract contract =
        evaluate(3, 3, Map.of(TopicRules.MIN_ISR, "2", TopicRules.FLUSH, "1"), brokers);
    assertThat(contract.warnings())
        .extracting(Finding::command)
        .containsExactly(
            "tidemark balance --wait",
            "tidemark config set --topic=t tidemark.read.max.staleness.ms=1000");
    assertThat(contract.withAcks("all").survivesPowerLoss()).isTrue();
    assertThat(contract.singleWriter().kept()).isFalse();
    assertThat(
            evaluate(3, 3, Map.of(ReadConfig.MAX_STALENESS_MS, "0"), brokers)
                .freshness()
                .enforcedBy())
        .endsWith("confirm=round");
  }
}
