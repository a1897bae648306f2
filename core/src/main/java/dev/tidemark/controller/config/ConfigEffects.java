package dev.tidemark.controller.config;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.decision.MetadataReplay;
import dev.tidemark.controller.election.ElectionContext;
import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.controller.election.PartitionChange;
import dev.tidemark.controller.election.PartitionKey;
import dev.tidemark.protocol.TopicLink;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/**
 * Adds the partition changes that follow from changed configs to the same batch. With a lower
 * min.insync.replicas the high watermark may advance without the ELR members, so they leave the ELR
 * (KIP-966). If unclean elections become allowed, leaderless partitions get a leader in the batches
 * that follow.
 */
public final class ConfigEffects {
  private final ElectionContext context;

  public ConfigEffects(ElectionContext context) {
    this.context = context;
  }

  /**
   * Returns {@code decision} with its effects added. {@code redo} repeats the decision if they need
   * more than one batch.
   */
  public <T> Decision<T> with(
      MetadataImage image,
      Decision<T> decision,
      java.util.function.Function<MetadataImage, Decision<T>> redo) {
    Topics minIsrTopics = new Topics(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG);
    Topics uncleanTopics = new Topics(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG);
    Set<String> switched = new TreeSet<>();
    for (ApiMessageAndVersion record : decision.records()) {
      if (record.message() instanceof ConfigRecord config) {
        minIsrTopics.addIfAffected(config);
        uncleanTopics.addIfAffected(config);
        if (mayStartEpochs(config)) {
          switched.add(config.resourceName());
        }
      }
    }
    if (minIsrTopics.isEmpty() && uncleanTopics.isEmpty() && switched.isEmpty()) {
      return decision;
    }
    MetadataDraft draft = context.draft(after(image, decision.records()));
    if (!review(draft, minIsrTopics, context.index().withEligible(), PartitionChange::shrinkElr)) {
      // These records may commit ahead of the config change, since they only shrink ELRs.
      return Decision.first(draft.records(), redo);
    }
    for (String topic : switched) {
      CommitSwitch.startEpochs(image, draft, topic);
      LinkConfigRules.startEpochs(image, draft, topic);
    }
    List<ApiMessageAndVersion> records = new ArrayList<>(decision.records());
    records.addAll(draft.records());
    return uncleanTopics.isEmpty()
        ? new Decision<>(records, decision.response(), null)
        : Decision.first(records, later -> elect(later, uncleanTopics, decision.response()));
  }

  private <T> Decision<T> elect(MetadataImage image, Topics topics, @Nullable T response) {
    MetadataDraft draft = context.draft(image);
    return review(draft, topics, context.index().leaderless(), PartitionChange::electIfNeeded)
        ? new Decision<>(draft.records(), response, null)
        : Decision.first(draft.records(), later -> elect(later, topics, response));
  }

  private static boolean mayStartEpochs(ConfigRecord config) {
    return config.resourceType() == ConfigResource.Type.TOPIC.id()
        && (CommitSwitch.KEYS.contains(config.name()) || config.name().equals(TopicLink.STATE));
  }

  private static boolean review(
      MetadataDraft draft,
      Topics topics,
      NavigableSet<PartitionKey> partitions,
      Consumer<PartitionChange> step) {
    if (topics.isEmpty()) {
      return true;
    }
    for (PartitionKey key : partitions) {
      TopicImage topic = draft.image().topics().getTopic(key.topicId());
      if (topic != null && topics.contains(topic.name())) {
        if (draft.isFull()) {
          return false;
        }
        step.accept(draft.change(key));
      }
    }
    return true;
  }

  public static MetadataImage after(MetadataImage image, List<ApiMessageAndVersion> records) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
    records.forEach(record -> delta.replay(record.message()));
    MetadataReplay.orderScramChanges(delta);
    return delta.apply(image.provenance());
  }

  /** The topics whose value of one config may change. */
  private static final class Topics {
    private final String key;
    private final Set<String> names = new HashSet<>();
    private boolean all;

    Topics(String key) {
      this.key = key;
    }

    void addIfAffected(ConfigRecord config) {
      if (!config.name().equals(key)) {
        return;
      }
      ConfigResource.Type type = ConfigResource.Type.forId(config.resourceType());
      if (type == ConfigResource.Type.TOPIC) {
        names.add(config.resourceName());
      } else if (type == ConfigResource.Type.BROKER) {
        all = true;
      }
    }

    boolean isEmpty() {
      return !all && names.isEmpty();
    }

    boolean contains(String topic) {
      return all || names.contains(topic);
    }
  }
}
