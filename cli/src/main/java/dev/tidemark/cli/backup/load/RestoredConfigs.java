package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.server.link.TopicFacts;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.TopicConfig;

/** The configs that a topic has during its restore, and after it. */
final class RestoredConfigs {
  static final AlterConfigOp END_RESTORE =
      new AlterConfigOp(new ConfigEntry(RestoreField.CONFIG, null), AlterConfigOp.OpType.DELETE);

  private static final String POLICY = TopicConfig.CLEANUP_POLICY_CONFIG;

  private RestoredConfigs() {}

  static Map<String, String> initial(RestoredTopic topic) {
    Map<String, String> configs = new TreeMap<>(topic.saved().configs());
    configs.remove(CommitConfig.SLACK); // its epoch markers would take offsets
    // They are valid only beside the retention and policy that beforeRecords sets.
    configs.keySet().removeAll(RestoredTiering.configsOf(topic.saved()).keySet());
    if (needsDeletePolicy(topic.saved())) {
      configs.put(POLICY, TopicConfig.CLEANUP_POLICY_DELETE);
    }
    configs.put(RestoreField.CONFIG, topic.restoreId());
    return configs;
  }

  /** Also replaces the topic's own values, so that a continued restore can trust those it finds. */
  static Map<String, String> onTakeover(RestoredTopic topic, TopicFacts existing) {
    Map<String, String> configs = new TreeMap<>(topic.saved().defaults());
    configs.keySet().retainAll(existing.explicitKeys());
    configs.putAll(initial(topic));
    return configs;
  }

  /** What must change before records arrive, given the effective configs of the new topic. */
  static Map<String, String> beforeRecords(TopicState state, Map<String, String> effective) {
    SavedTopic saved = state.topic().saved();
    Map<String, String> changes = new TreeMap<>(saved.defaults());
    changes.remove(DefaultReplicaMarks.REPORTED);
    changes.entrySet().removeAll(effective.entrySet());
    changes.putAll(RestoredTiering.configsOf(saved));
    changes.keySet().removeIf(state::hasSettled);
    if (needsDeletePolicy(saved)) {
      changes.remove(POLICY);
    }
    return changes;
  }

  /** Whether taking the topic over would replace a value that is set on it. */
  static boolean wouldReplace(SavedTopic saved, TopicFacts existing) {
    return existing.explicitKeys().stream()
        .filter(key -> saved.configs().containsKey(key) || saved.defaults().containsKey(key))
        .anyMatch(key -> !saved.effective(key).equals(existing.configs().get(key)));
  }

  static Map<String, String> afterRecords(SavedTopic saved) {
    return needsDeletePolicy(saved) ? Map.of(POLICY, saved.effective(POLICY)) : Map.of();
  }

  /** DeleteRecords, which sets the log start offset, is rejected for a topic that only compacts. */
  private static boolean needsDeletePolicy(SavedTopic saved) {
    return !deletes(saved) && saved.partitions().stream().anyMatch(one -> one.startOffset() > 0);
  }

  private static boolean deletes(SavedTopic saved) {
    return saved.effective(POLICY).contains(TopicConfig.CLEANUP_POLICY_DELETE);
  }

  /** Whether a topic that expires by timestamps would delete restored records at once. */
  static boolean hasExpiredTimestamps(SavedTopic saved, long nowMs) {
    long retentionMs = Long.parseLong(saved.effective(TopicConfig.RETENTION_MS_CONFIG).strip());
    return deletes(saved)
        && retentionMs >= 0
        && saved.partitions().stream()
            .flatMap(partition -> partition.chunks().stream())
            .anyMatch(chunk -> nowMs - chunk.oldestMs() > retentionMs);
  }
}
