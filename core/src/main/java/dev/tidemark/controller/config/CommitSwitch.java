package dev.tidemark.controller.config;

import dev.tidemark.controller.election.ElectionContext;
import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.controller.election.PartitionChange;
import dev.tidemark.controller.election.PartitionKey;
import dev.tidemark.metadata.CommitConfig;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Switches a topic between the ISR rule and quorum commit.
 *
 * <p>Every change of the rule starts new leader epochs in the same metadata batch. A leader
 * therefore has one rule per epoch, and a leader with stale metadata can neither change the ISR nor
 * send a replica report that counts under the new rule.
 */
public final class CommitSwitch {
  static final List<String> KEYS = List.of(CommitConfig.SLACK, CommitConfig.DRAINING);

  private CommitSwitch() {}

  /**
   * Starts new leader epochs if the topic's rule in {@code draft} differs from that in {@code
   * before}.
   */
  static void startEpochs(MetadataImage before, MetadataDraft draft, String name) {
    if (CommitConfig.of(before, name).equals(CommitConfig.of(draft.image(), name))) {
      return;
    }
    TopicImage topic = before.topics().getTopic(name);
    for (int partition : new TreeSet<>(topic.partitions().keySet())) {
      PartitionChange change = draft.change(new PartitionKey(topic.id(), partition));
      change.renewEpoch();
      change.shrinkElr();
      change.electIfNeeded();
    }
  }

  /**
   * Finds a topic in the broker's reports that has finished draining, and returns the records that
   * switch it to the ISR rule; empty if there is no such topic.
   */
  public static List<ApiMessageAndVersion> finishDraining(
      MetadataImage image, ElectionContext context, int brokerId) {
    for (Uuid topicId : context.reports().drainedTopics(brokerId)) {
      TopicImage topic = image.topics().getTopic(topicId);
      if (topic != null && isDrained(context.draft(image), topic)) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic.name());
        List<ApiMessageAndVersion> records = new ArrayList<>();
        KEYS.forEach(key -> records.add(ConfigAlteration.record(resource, key, null)));
        MetadataDraft draft = context.draft(ConfigEffects.after(image, records));
        startEpochs(image, draft, topic.name());
        records.addAll(draft.records());
        return Collections.unmodifiableList(records);
      }
    }
    return List.of();
  }

  private static boolean isDrained(MetadataDraft draft, TopicImage topic) {
    return CommitConfig.of(draft.image(), topic.name()).draining()
        && topic.partitions().keySet().stream()
            .allMatch(index -> draft.change(new PartitionKey(topic.id(), index)).isDrained());
  }
}
