package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.awaitLeader;
import static dev.tidemark.sim.LinkedClusters.records;
import static dev.tidemark.sim.OldBroker.TOPIC;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.link.MirrorProblem;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A mirror of a source with old API versions or message formats. */
class OldSourceTest {
  private ClusterDriver mirror;
  private OldBroker source;

  @BeforeEach
  void start() throws IOException {
    mirror = new ClusterDriver(1, 3);
    source = new OldBroker(mirror);
  }

  private void add(int magic, CompressionType codec, String value, long... offsets) {
    var builder =
        MemoryRecords.builder(
            ByteBuffer.allocate(1024),
            (byte) magic,
            Compression.of(codec).build(),
            TimestampType.CREATE_TIME,
            offsets[0],
            -1,
            magic == 2 ? OldBroker.EPOCH : -1);
    long nowMs = mirror.broker(1).machine().clock().wallMs();
    for (long offset : offsets) {
      builder.appendWithOffset(
          offset, nowMs, ("k" + offset).getBytes(UTF_8), value.getBytes(UTF_8));
    }
    source.add(builder.build());
  }

  private void awaitCopy() {
    mirror.await(
        () ->
            ALL.stream()
                .filter(id -> mirror.broker(id).isRunning())
                .allMatch(id -> mirror.highWatermark(id, TOPIC) == source.endOffset()));
  }

  private @Nullable MirrorProblem problem() {
    return mirror
        .broker(awaitLeader(mirror, TOPIC).brokerId())
        .insight()
        .mirror(TOPIC, 0)
        .problem();
  }

  @Test
  void theFirstVersionsWithLeaderEpochsAreEnough() throws IOException {
    source.highestVersions.put(ApiKeys.LIST_OFFSETS, 4);
    source.highestVersions.put(ApiKeys.FETCH, 10);
    source.startOffset = 5;
    add(2, CompressionType.NONE, "a", 5);

    source.createMirror();
    awaitCopy();

    assertThat(records(mirror, 3, TOPIC)).containsExactly("5:a");
  }

  @Test
  void aSourceThatIsTooOldIsNamedWithItsVersions() {
    source.highestVersions.put(ApiKeys.OFFSET_FOR_LEADER_EPOCH, 2);

    source.createMirror();
    mirror.runForMs(2_000);

    assertThat(problem().message())
        .contains("OffsetForLeaderEpoch (it offers 0 to 2)", "Kafka 2.3 or later");
  }
}
