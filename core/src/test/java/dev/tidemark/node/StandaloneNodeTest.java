package dev.tidemark.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

/** How the lifecycle of a standalone node differs from that of a cluster member. */
class StandaloneNodeTest {
  private final SimBroker node = SimBroker.create(Map.of());

  @Test
  void anIdleNodeWritesNoMetadataAndStaysUnfenced() {
    long offset = node.image().offset();

    node.advanceMs(600_000);

    assertThat(node.image().offset()).isEqualTo(offset);
    assertThat(node.image().cluster().broker(1).fenced()).isFalse();
  }

  @Test
  void aFailedRegistrationFailsStartupAtOnceWithItsCause() {
    assertThatThrownBy(() -> node.restartedAdvertising(""))
        .hasMessageContaining("listener PLAINTEXT has the invalid address ':9092'");
  }
}
