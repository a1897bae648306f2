package dev.tidemark.controller;

import dev.tidemark.controller.election.PartitionDeltas;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * Names the replicas that an operator's command passes over. A leader that is cut off from the
 * controller together with a follower can still serve, and learns of no successor. A single silent
 * replica is harmless, because a leader never confirms itself.
 */
final class SilentReplicas {
  private static final int MAX_NAMED_TOPICS = 20;

  private SilentReplicas() {}

  /** The warning, if any, for the unclean elections and the deletions in a commit. */
  static List<String> warnings(MetadataDelta delta) {
    MetadataImage image = delta.image();
    Set<String> topics = new TreeSet<>();
    Set<Integer> brokers = new TreeSet<>();
    PartitionDeltas.forEach(
        delta,
        (key, before, after) -> {
          if (before != null
              && !before.hasLeader()
              && (after == null || ElectionAlarms.isUnclean(before, after))) {
            List<Integer> silent = silent(image, before, after == null ? -1 : after.leader);
            if (silent.size() > 1) {
              topics.add(image.topics().getTopic(key.topicId()).name());
              brokers.addAll(silent);
            }
          }
        });
    return warnings(List.copyOf(brokers), List.copyOf(topics));
  }

  /** The warning, if any, for topics that were replaced without the knowledge of these brokers. */
  static List<String> warnings(List<Integer> brokers, List<String> topics) {
    return brokers.size() < 2
        ? List.of()
        : List.of(
            "Brokers %s are silent, and may not know of the election or deletion in topics %s. If they still run and reach each other, they can acknowledge writes that will be lost; stop them."
                .formatted(brokers, topics.stream().limit(MAX_NAMED_TOPICS).toList()));
  }

  private static List<Integer> silent(
      MetadataImage image, PartitionRegistration partition, int successor) {
    List<Integer> silent = new ArrayList<>();
    for (int id : partition.replicas) {
      BrokerRegistration broker = image.cluster().broker(id);
      if (id != successor && (broker == null || broker.fenced())) {
        silent.add(id);
      }
    }
    return silent;
  }
}
