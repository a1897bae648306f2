package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.common.CommandText;
import dev.tidemark.metadata.DefaultReplicaMarks;
import java.util.Collection;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The options of {@code restore} that apply once the copies are selected.
 *
 * @param source what follows {@code --from} in a suggested command
 * @param connection the options with which a suggested command reaches the cluster
 * @param principal the user of this command, if the cluster has named it
 */
public record RestoreOptions(
    double bytesPerSecond,
    @Nullable Short replicationFactor,
    boolean isDryRun,
    boolean allowsUsedCluster,
    boolean allowsNewReaders,
    String source,
    String connection,
    @Nullable String principal) {
  int replicasOf(RestoredTopic topic, int brokers) {
    return replicationFactor != null
        ? replicationFactor
        : Math.min(brokers, topic.saved().replicationFactor());
  }

  /**
   * The {@linkplain DefaultReplicaMarks mark} for a topic that was created with {@code replicas}.
   */
  int markOf(RestoredTopic topic, int replicas) {
    if (replicationFactor == null
        && topic.saved().defaults().containsKey(DefaultReplicaMarks.REPORTED)) {
      return DefaultReplicaMarks.DEFAULT;
    }
    int wanted = replicasOf(topic, Integer.MAX_VALUE);
    return replicas < wanted ? wanted : DefaultReplicaMarks.NONE;
  }

  /** The command that gives the groups their offsets in a topic that has been restored. */
  String offsetsCommand(RestoredTopic topic, Collection<String> groups) {
    return "tidemark restore --from %s --generation %d --topic %s%s%s%s"
        .formatted(
            source,
            topic.saved().generation(),
            topic.saved().name(),
            topic.isRenamed() ? " --as " + topic.name() : "",
            groups.stream()
                .map(one -> " --group=" + CommandText.quote(one))
                .collect(Collectors.joining()),
            connection);
  }
}
