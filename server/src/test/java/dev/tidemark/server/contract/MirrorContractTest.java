package dev.tidemark.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.protocol.TopicLink;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MirrorContractTest {
  private static Contract evaluate(String state, long maxStalenessMs) {
    List<Integer> all = List.of(1, 2, 3);
    return Contract.of(
        "t",
        TopicRules.of(
            Map.of(
                TopicLink.NAME,
                "east",
                TopicLink.STATE,
                state,
                TopicRules.MIN_ISR,
                "2",
                ReadConfig.MAX_STALENESS_MS,
                String.valueOf(maxStalenessMs))),
        List.of(
            new PartitionFacts(0, 1, 0, all, all, List.of()),
            new PartitionFacts(1, 1, 0, all, List.of(1, 2), List.of())),
        new BrokerFacts(Map.of(1, "", 2, "", 3, ""), true, true, true, false));
  }

  @Test
  void aMirrorTakesNoWritesAndStatesTheDurabilityThatItHasOncePromoted() {
    Contract mirror = evaluate("mirror", -1);
    Contract promoted = evaluate("writable", -1);

    for (String acks : List.of("0", "1", "all")) {
      assertThat(mirror.withAcks(acks).statement())
          .isEqualTo("takes no writes; once promoted: " + promoted.withAcks(acks).statement());
      assertThat(mirror.withAcks(acks).brokerLosses())
          .isEqualTo(promoted.withAcks(acks).brokerLosses());
      assertThat(mirror.withAcks(acks).weakestLink()).contains("forced promotion loses the lag");
    }
    assertThat(mirror.copiesNow()).isEqualTo(2);
    assertThat(mirror.warnings()).isNotEmpty().isEqualTo(promoted.warnings());
  }

  @Test
  void orderingAndTheSingleWriterReferToTheSource() {
    Contract mirror = evaluate("mirror", -1);

    assertThat(mirror.ordering().kept()).as("the source may truncate").isFalse();
    assertThat(evaluate("writable", -1).ordering().kept()).isTrue();
    assertThat(mirror.singleWriter())
        .isEqualTo(
            new Contract.Promise(
                true,
                "only the source takes writes, unless a promotion is forced",
                "tidemark.link=east, tidemark.link.state=mirror"));
  }

  @Test
  void freshnessIsPromisedOnlyWithAStalenessBound() {
    Contract bounded = evaluate("mirror", 500);

    assertThat(evaluate("mirror", -1).freshness().kept()).isFalse();
    assertThat(evaluate("mirror", 0).freshness().kept()).isTrue();
    assertThat(bounded.maxStalenessMs()).isEqualTo(500);
    assertThat(bounded.freshness().statement())
        .contains("at most 500 ms behind the source's leader", "Kafka leader has no lease");
  }
}
