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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A mirror of a source with old API versions or message formats. */
class OldSourceTest {
  private ClusterDriver mirror;
  private OldBroker source;

  @BeforeEach
  void start() throws IOException {
    mirror = new ClusterDriver(1, 3, Map.of("log.retention.check.interval.ms", "1000"));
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
    mirror.await(() ->
        ALL.stream()
            .filter(id -> mirror.broker(id).isRunning())
            .allMatch(id ->
                mirror.role(id, TOPIC) != null
                    && mirror.highWatermark(id, TOPIC) == source.endOffset()));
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

  private void changeLeader() {
    mirror.broker(1).kill();
    mirror.await(() -> mirror.leads(2, TOPIC));
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "LZ4"})
  void oldMessagesKeepTheirOffsetsThroughGapsAndALeaderChange(CompressionType codec)
      throws IOException {
    source.maxFetchBytes = 200;
    source.startOffset = 1;
    add(0, codec, "a", 0, 1, 3);
    add(1, codec, "b", 6, 8);
    source.createMirror();
    awaitCopy();

    changeLeader();
    add(2, codec, "c", 9);
    add(1, codec, "d", 10);
    mirror.broker(1).start();
    awaitCopy();
    LinkedClusters.setState(mirror, TOPIC, "writable");
    mirror.runForMs(35_000); // retention must not take a missing timestamp for an old one

    for (int id : ALL) {
      assertThat(records(mirror, id, TOPIC)).startsWith("1:a", "3:a", "6:b", "8:b", "9:c", "10:d");
    }
  }

  @Test
  void aSetThatTheSourceHasCompactedSinceIsNoDifference() {
    add(1, CompressionType.GZIP, "a", 0, 1, 2);
    source.createMirror("cleanup.policy", "compact");
    awaitCopy();
    add(1, CompressionType.GZIP, "a", 1, 2);

    changeLeader();
    add(1, CompressionType.GZIP, "b", 3);

    awaitCopy();
  }

  @Test
  void aReplacedOldMessageStopsTheMirror() {
    add(0, CompressionType.NONE, "a", 0);
    source.createMirror();
    awaitCopy();
    add(0, CompressionType.NONE, "other", 0);

    changeLeader();
    mirror.runForMs(2_000);

    assertThat(problem().message()).contains("another batch at offset 0");
  }

  @Test
  void aDamagedMessageIsFetchedAgain() {
    add(1, CompressionType.NONE, "a", 0);
    ByteBuffer message = source.batches.get(0L);
    message.put(message.limit() - 1, (byte) 'x');
    source.createMirror();
    mirror.runForMs(3_000);
    mirror.await(() -> mirror.broker(1).insight().mirror(TOPIC, 0).problem() != null);
    assertThat(problem().message()).contains("Cannot convert");
    assertThat(mirror.endOffset(1, TOPIC)).isZero();

    add(1, CompressionType.NONE, "a", 0);

    awaitCopy();
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 4 * Long.getLong("tidemark.rounds", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void drawnFormatsAndFaultsLeaveEveryRecordAtItsOffset(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    List<String> expected = new ArrayList<>();
    source.createMirror();
    for (int step = 0; step < 60; step++) {
      source.maxFetchBytes = random.nextInt(300, 1_500);
      long first = source.endOffset() + random.nextInt(2);
      long[] offsets =
          LongStream.range(first, first + 4)
              .filter(one -> one == first || random.nextBoolean())
              .toArray();
      add(random.nextInt(3), CompressionType.forId(random.nextInt(4)), "v" + step, offsets);
      for (long offset : offsets) {
        expected.add(offset + ":v" + step);
      }
      mirror.runForMs(random.nextInt(random.nextBoolean() ? 40 : 3_000));
      ClusterNode node = mirror.broker(1 + random.nextInt(ALL.size()));
      if (!node.isRunning()) {
        node.start();
      } else if (random.nextInt(8) == 0) {
        node.kill();
      } else if (random.nextInt(8) == 0) {
        node.powerLoss();
      }
    }
    ALL.stream().map(mirror::broker).filter(node -> !node.isRunning()).forEach(ClusterNode::start);
    awaitCopy();

    assertThat(problem()).isNull();
    for (int id : ALL) {
      assertThat(records(mirror, id, TOPIC)).isEqualTo(expected);
    }
  }
}
