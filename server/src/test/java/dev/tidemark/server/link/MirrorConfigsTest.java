package dev.tidemark.server.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class MirrorConfigsTest {
  private static TopicFacts topic(int replicas, Map<String, String> configs) {
    return new TopicFacts("t", Uuid.ZERO_UUID, 1, replicas, configs, configs.keySet());
  }

  @Test
  void theOldTimestampLimitAppliesUnlessANewOneIsSet() {
    var original =
        topic(
            1,
            Map.of(
                "message.timestamp.difference.max.ms",
                "7",
                "message.timestamp.before.max.ms",
                "5"));

    assertThat(MirrorConfigs.copied(original, null))
        .isEqualTo(
            Map.of("message.timestamp.before.max.ms", "5", "message.timestamp.after.max.ms", "7"));
  }

  @Test
  void anExplicitConfigFollowsOrIsListed() {
    var original =
        topic(
            3, Map.of("segment.ms", "600000", "segment.bytes", "100", "min.insync.replicas", "3"));

    assertThat(MirrorConfigs.copied(original, topic(3, Map.of())))
        .containsOnlyKeys("segment.ms", "min.insync.replicas");
    assertThat(MirrorConfigs.leftBehind(original, topic(1, Map.of("segment.ms", "5"))))
        .containsExactly("min.insync.replicas=3", "segment.bytes=100", "segment.ms=600000");
  }

  @Test
  void theRetentionTimeFollowsASourceThatHasOne() {
    var byArrival = topic(1, Map.of("tidemark.retention.time", "arrival"));
    var byRecord = topic(1, Map.of("tidemark.retention.time", "record"));

    assertThat(MirrorConfigs.copied(byArrival, byRecord)).isEqualTo(byArrival.configs());
    assertThat(MirrorConfigs.copied(byRecord, byArrival)).isEqualTo(byRecord.configs());
    assertThat(MirrorConfigs.copied(topic(1, Map.of()), byRecord)).isEmpty();
    assertThat(MirrorConfigs.leftBehind(byRecord, null)).isEmpty();
  }

  @Test
  void tieringIsListedAndNotCopied() {
    var original = topic(1, Map.of("remote.storage.enable", "true", "local.retention.ms", "5"));

    assertThat(MirrorConfigs.copied(original, null)).isEmpty();
    assertThat(MirrorConfigs.leftBehind(original, null)).hasSize(2);
  }

  @Test
  void theMessageFormatIsNeitherCopiedNorListed() {
    var original = topic(1, Map.of("message.format.version", "0.11.0"));
    assertThat(MirrorConfigs.copied(original, null)).isEmpty();
    assertThat(MirrorConfigs.leftBehind(original, null)).isEmpty();
  }
}
