package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.server.link.TopicFacts;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/**
 * The copy of a topic, and the name that it gets.
 *
 * @param restoreId the value of {@link RestoreField#CONFIG}: the copy's id, and then the scope of
 *     the restore that has claimed the topic. Release 0.3.0 added no scope.
 */
public record RestoredTopic(SavedTopic saved, String name, String restoreId) {
  private static final String CLUSTER_SCOPE = RestoreField.CLUSTER_SCOPE;
  private static final String TOPIC_SCOPE = ".topic";

  static RestoredTopic withCluster(SavedTopic saved) {
    return new RestoredTopic(saved, saved.name(), idOf(saved) + CLUSTER_SCOPE);
  }

  static RestoredTopic alone(SavedTopic saved, String name) {
    return new RestoredTopic(saved, name, idOf(saved) + TOPIC_SCOPE);
  }

  /** Equal ids stand for equal records. */
  private static String idOf(SavedTopic saved) {
    return "generation-%d.%s.%d".formatted(saved.generation(), saved.id(), saved.savedMs());
  }

  /** Whether a restore of any scope has begun to write this copy into the existing topic. */
  boolean isBegunIn(TopicFacts existing) {
    return Stream.of(CLUSTER_SCOPE, TOPIC_SCOPE, "").anyMatch(scope -> hasScope(existing, scope));
  }

  boolean isBegunWithClusterIn(TopicFacts existing) {
    return hasScope(existing, CLUSTER_SCOPE);
  }

  boolean isBegunWithUnknownScopeIn(TopicFacts existing) {
    return hasScope(existing, "");
  }

  private boolean hasScope(TopicFacts existing, String scope) {
    return TopicClaims.restoreIdOf(existing).equals(idOf(saved) + scope);
  }

  /** A continued restore keeps the id that the topic's leaders know. */
  RestoredTopic continuing(TopicFacts existing) {
    return new RestoredTopic(saved, name, TopicClaims.restoreIdOf(existing));
  }

  boolean isRenamed() {
    return !name.equals(saved.name());
  }

  /** The groups that have offsets in the copy. */
  Set<String> groups() {
    return saved.offsets().stream()
        .map(SavedTopic.GroupOffset::group)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  ConfigResource resource() {
    return TopicFacts.resource(name);
  }

  List<TopicPartition> partitions() {
    return IntStream.range(0, saved.partitions().size())
        .mapToObj(index -> new TopicPartition(name, index))
        .toList();
  }

  SavedTopic.Partition copyOf(TopicPartition partition) {
    return saved.partitions().get(partition.partition());
  }
}
