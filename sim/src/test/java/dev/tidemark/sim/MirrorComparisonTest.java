package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.setLink;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.LinkConfig;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The source's cleaner may be ahead of everything that a mirror has. */
class MirrorComparisonTest {
  private static final String T = "t";
  private static final int CONTROLLER = 4;

  private long timestampMs = 1_700_000_000_000L;
  private ClusterDriver source;
  private ClusterDriver mirror;

  @BeforeEach
  void start() throws IOException {
    var both =
        new LinkedClusters(
            Map.of("tidemark.replica.compare.interval.ms", "5000", "replica.fetch.max.bytes", "1"));
    source = both.source;
    mirror = both.mirror;
    source.create(
        T,
        ALL,
        "cleanup.policy",
        "compact",
        "segment.ms",
        "60000",
        "min.cleanable.dirty.ratio",
        "0.01");
    both.createMirror(T, "cleanup.policy", "compact");
    mirror.runForMs(3_000);
  }

  /** Leaves broker 3 down with offset 0, which the others have copied after its removal. */
  private void copyBeforeAndAfterTheSourcesCompaction() {
    mirror.cut(1, 2);
    put(source, "replaced", "kept");
    mirror.await(() -> mirror.endOffset(3, T) == 2);
    setLink(mirror, LinkConfig.RATE, "0");
    mirror.broker(3).kill();
    mirror.broker(1).kill();
    mirror.await(() -> mirror.leads(2, T));
    mirror.heal();
    mirror.broker(1).start();
    for (int i = 0; i < 20; i++) {
      put(source, "filler" + i);
    }
    put(source, "replaced");
    timestampMs += 100_000;
    put(source, "roll");
    source.runForMs(25_000);

    setLink(mirror, LinkConfig.RATE, "100");
    mirror.await(() -> mirror.highWatermark(2, T) >= 2);
    setLink(mirror, LinkConfig.RATE, "0");
  }

  @Test
  void copiesFromBeforeAndAfterTheSourcesCompactionAreNoDifference() throws IOException {
    copyBeforeAndAfterTheSourcesCompaction();

    mirror.broker(3).start();
    mirror.runForMs(30_000);

    assertThat(mirror.highWatermark(3, T)).isBetween(2L, 21L);
    assertThat(mirror.isr(T)).contains(3);
    assertThat(mirror.broker(2).insight().differences()).isEmpty();
    assertThat(LinkedClusters.lostTails(mirror, 3, T)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void suchCopiesAreMadeEqualIfAPromotionLosesTheReplacingRecord(boolean joinsFirst)
      throws IOException {
    copyBeforeAndAfterTheSourcesCompaction();
    if (joinsFirst) {
      mirror.broker(3).start();
      mirror.await(() -> mirror.isr(T).contains(3));
    }

    LinkedClusters.setState(mirror, T, "writable");
    if (!joinsFirst) {
      mirror.broker(3).start();
    }
    mirror.configure(ConfigResource.Type.TOPIC, T, "segment.ms", "60000");
    mirror.runForMs(1_000);
    put(mirror, "roll"); // so that a compaction mark passes the promotion
    mirror.runForMs(11 * 60_000); // the whole log is compared ten minutes after an election

    assertThat(mirror.isr(T)).hasSize(3);
    assertThat(LinkedClusters.records(mirror, 3, T))
        .isEqualTo(LinkedClusters.records(mirror, 2, T))
        .noneMatch(record -> record.startsWith("0:"));
  }

  @Test
  void aDeposedLeaderThatCopiesAfterItsSuccessorHasNoDifference() throws IOException {
    List.of(2, 3, CONTROLLER).forEach(id -> mirror.cut(1, id));
    cutFromSource(1);
    mirror.await(() -> mirror.leads(2, T));
    put(source, "replaced", "kept");
    mirror.await(() -> mirror.highWatermark(2, T) == 2);
    mirror.runForMs(3_000);
    cutFromSource(2);
    put(source, "replaced");
    timestampMs += 100_000;
    put(source, "roll");
    source.runForMs(25_000);
    for (int id : ALL) {
      source.cluster().network.healOneWay(source.broker(id).host(), mirror.broker(1).host());
      source.cluster().network.healOneWay(mirror.broker(1).host(), source.broker(id).host());
    }
    mirror.await(() -> mirror.endOffset(1, T) >= 2);

    mirror.heal();
    cutFromSource(2);
    mirror.await(() -> mirror.isr(T).contains(1));
    mirror.runForMs(10_000);

    assertThat(mirror.broker(2).insight().differences()).isEmpty();
  }

  private void cutFromSource(int broker) {
    ALL.forEach(
        id -> source.cluster().network.cut(source.broker(id).host(), mirror.broker(broker).host()));
  }

  private void put(ClusterDriver cluster, String... keys) {
    SimpleRecord[] records =
        Stream.of(keys)
            .map(key -> new SimpleRecord(timestampMs, key.getBytes(UTF_8), new byte[1]))
            .toArray(SimpleRecord[]::new);
    assertThat(
            cluster.produceAll(
                cluster.state(T).leader, T, MemoryRecords.withRecords(Compression.NONE, records)))
        .isEqualTo(Errors.NONE);
  }
}
