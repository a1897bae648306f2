package dev.tidemark.server.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.link.MirrorPosition;
import dev.tidemark.link.OffsetSync;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class MirrorStallsTest {
  private static final TopicPartition CHANGELOG = new TopicPartition("app-counts-changelog", 0);
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  private static final OffsetAndMetadata ONE = new OffsetAndMetadata(1);
  private static final Map<OffsetSync.Key, OffsetAndMetadata> OFFSETS =
      Map.of(
          new OffsetSync.Key("reader", CHANGELOG),
          ONE,
          new OffsetSync.Key("app", ORDERS),
          ONE,
          new OffsetSync.Key("billing", ORDERS),
          ONE);

  private final MirrorStalls stalls = new MirrorStalls();

  @Test
  void aMirrorThatKeepsFailingDelaysOnlyItsReadersAndItsOwner() {
    var positions =
        Map.of(CHANGELOG, MirrorPosition.UNKNOWN, ORDERS, new MirrorPosition(-1, 3, 3, 3));
    stalls.observe(positions, Set.of(CHANGELOG), 0);
    assertThat(stalls.stuck()).isEmpty();

    stalls.observe(positions, Set.of(CHANGELOG), MirrorStalls.STUCK_MS);
    assertThat(stalls.stuck()).containsExactly(CHANGELOG);
    assertThat(MirrorStalls.dependentGroups(stalls.stuck(), OFFSETS))
        .containsExactly("app", "reader");

    stalls.observe(positions, Set.of(), MirrorStalls.STUCK_MS + 1);
    assertThat(MirrorStalls.dependentGroups(stalls.stuck(), OFFSETS)).isEmpty();
  }
}
