package dev.tidemark.controller.decision;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.image.ConfigurationDelta;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.ScramDelta;
import org.apache.kafka.image.TopicDelta;
import org.apache.kafka.metadata.ScramCredentialData;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Replays records into a delta, working around two bugs in Kafka's deltas. First, a delta that
 * spans many batches keeps the configs of a topic that was both configured and removed within it,
 * so a new topic of the same name would inherit them; this class removes the configs before the
 * topic. For the second bug, see {@link #orderScramChanges}.
 */
public final class MetadataReplay {
  private MetadataReplay() {}

  public static void replay(MetadataDelta delta, Iterable<ApiMessageAndVersion> records) {
    for (ApiMessageAndVersion record : records) {
      if (record.message() instanceof RemoveTopicRecord removed) {
        removeConfigs(delta, removed);
      }
      delta.replay(record.message());
    }
  }

  /**
   * Orders SCRAM additions before removals; call before applying a delta. Kafka's delta drops a
   * mechanism as soon as a removal leaves it without users, and loses every user that is added
   * afterwards.
   */
  public static void orderScramChanges(MetadataDelta delta) {
    ScramDelta scram = delta.scramDelta();
    if (scram != null) {
      scram.changes().replaceAll((mechanism, users) -> additionsFirst(users));
    }
  }

  private static Map<String, Optional<ScramCredentialData>> additionsFirst(
      Map<String, Optional<ScramCredentialData>> users) {
    Map<String, Optional<ScramCredentialData>> ordered = new LinkedHashMap<>(users);
    ordered.values().removeIf(Optional::isEmpty);
    ordered.putAll(users);
    return ordered;
  }

  private static void removeConfigs(MetadataDelta delta, RemoveTopicRecord removed) {
    if (delta.topicsDelta() == null || delta.configsDelta() == null) {
      return;
    }
    TopicDelta topic = delta.topicsDelta().changedTopic(removed.topicId());
    if (topic == null) {
      return;
    }
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic.name());
    ConfigurationDelta configs = delta.configsDelta().changes().get(resource);
    if (configs != null) {
      for (String key : configs.apply().data().keySet()) {
        configs.replay(
            new ConfigRecord()
                .setResourceType(resource.type().id())
                .setResourceName(resource.name())
                .setName(key)
                .setValue(null));
      }
    }
  }
}
