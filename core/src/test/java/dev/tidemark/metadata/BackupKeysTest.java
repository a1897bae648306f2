package dev.tidemark.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.junit.jupiter.api.Test;

class BackupKeysTest {
  private static boolean reconfiguresAllTopics(String... keys) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
    for (String key : keys) {
      delta.replay(
          new ConfigRecord()
              .setResourceType(ConfigResource.Type.BROKER.id())
              .setResourceName("")
              .setName(key)
              .setValue("1"));
    }
    return new TopicConfigs(1, Map.of(), 1).onMetadataUpdate(delta).all();
  }

  @Test
  void recordingABackupReconfiguresNoTopic() {
    assertThat(reconfiguresAllTopics(BackupKeys.TIMESTAMP, BackupKeys.MAX_AGE)).isFalse();
    assertThat(reconfiguresAllTopics(BackupKeys.TIMESTAMP, "log.retention.ms")).isTrue();
  }

  @Test
  void replacingAllConfigsKeepsOnlyTheRecord() {
    Map<String, String> proposed = new TreeMap<>();

    BackupKeys.keepOmitted(Map.of(BackupKeys.TIMESTAMP, "5", "log.retention.ms", "1"), proposed);

    assertThat(proposed).isEqualTo(Map.of(BackupKeys.TIMESTAMP, "5"));
  }

  @Test
  void anInvalidValueThatAnEarlierReleaseHasStoredCountsAsUnset() {
    assertThat(LastBackup.of(Map.of(BackupKeys.TIMESTAMP, "yesterday"), 7)).isEmpty();
    assertThat(LastBackup.of(Map.of(BackupKeys.TIMESTAMP, "5", BackupKeys.MAX_AGE, "-1"), 7))
        .contains(new LastBackup(5, 2, BackupKeys.DEFAULT_MAX_AGE_MS));
  }
}
