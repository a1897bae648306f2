package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.setLink;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.LinkConfig;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** The source's cleaner may be ahead of everything that a mirror has. */
class MirrorComparisonTest {
  private static final String T = "t";

  private long timestampMs = 1_700_000_000_000L;

  @Test
  void copiesFromBeforeAndAfterTheSourcesCompactionAreNoDifference() throws IOException {
    var both =
        new LinkedClusters(
            Map.of("tidemark.replica.compare.interval.ms", "5000", "replica.fetch.max.bytes", "1"));
    ClusterDriver source = both.source;
    ClusterDriver mirror = both.mirror;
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
    mirror.broker(3).start();
    mirror.runForMs(30_000);

    assertThat(mirror.highWatermark(3, T)).isBetween(2L, 21L);
    assertThat(mirror.isr(T)).contains(3);
    assertThat(mirror.broker(2).insight().differences()).isEmpty();
    assertThat(LinkedClusters.lostTails(mirror, 3, T)).isEmpty();
  }

  private void put(ClusterDriver cluster, String... keys) {
    SimpleRecord[] records =
        Stream.of(keys)
            .map(key -> new SimpleRecord(timestampMs, key.getBytes(UTF_8), new byte[1]))
            .toArray(SimpleRecord[]::new);
    assertThat(cluster.produceAll(1, T, MemoryRecords.withRecords(Compression.NONE, records)))
        .isEqualTo(Errors.NONE);
  }
}
