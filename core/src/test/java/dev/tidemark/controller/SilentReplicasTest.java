package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.AdminRequests;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SilentReplicasTest {
  private final ControlledCluster cluster = ControlledCluster.of(3);
  private final List<String> warnings = new ArrayList<>();

  @Test
  void anUncleanElectionNamesTheSilentReplicas() {
    silenceTheIsr();

    cluster.controller.electLeaders(AdminRequests.elect(true, "t", 0), new CapturedReply<>());

    assertWarned();
  }

  @Test
  void aDeletionNamesTheSilentReplicas() {
    silenceTheIsr();

    cluster.controller.deleteTopics(
        AdminRequests.deleteTopics(List.of("t"), 6), new CapturedReply<>());

    assertWarned();
  }

  private void silenceTheIsr() {
    cluster.addListener((delta, image) -> warnings.addAll(SilentReplicas.warnings(delta)));
    cluster.create("t", 1, 2, 3);
    cluster.setIsr("t", 1, 2);
    cluster.advance(2 * ControlledCluster.SESSION_MS, 3);
    assertThat(warnings).isEmpty();
  }

  private void assertWarned() {
    cluster.advance(ControlledCluster.SESSION_MS, 3);
    assertThat(warnings).singleElement().asString().contains("Brokers [1, 2]", "topics [t]");
  }
}
