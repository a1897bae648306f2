package dev.tidemark.cli.cluster;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.metadata.DefaultReplicaMarks;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;

/** Reads and changes which topics follow the default replication factor. */
public final class DefaultReplicas {
  private static final int TOPICS_PER_REQUEST = 1_000;

  private DefaultReplicas() {}

  /** Those of the topics that follow it. */
  public static SortedSet<String> followers(Admin admin, Collection<String> topics)
      throws CommandException, InterruptedException {
    return having(admin, topics, DefaultReplicaMarks.REPORTED);
  }

  /** Keeps the topics from gaining replicas by themselves. */
  public static void pin(Admin admin, Collection<String> topics)
      throws CommandException, InterruptedException {
    set(
        admin,
        having(admin, topics, DefaultReplicaMarks.REPORTED, DefaultReplicaMarks.TARGET),
        false);
  }

  private static SortedSet<String> having(Admin admin, Collection<String> topics, String... keys)
      throws CommandException, InterruptedException {
    SortedSet<String> found = new TreeSet<>();
    for (List<ConfigResource> batch : batches(topics)) {
      AdminCommand.await(admin.describeConfigs(batch).all())
          .forEach((topic, config) -> {
            if (Stream.of(keys).anyMatch(key -> config.get(key) != null)) {
              found.add(topic.name());
            }
          });
    }
    return found;
  }

  public static void set(Admin admin, Collection<String> topics, boolean follow)
      throws CommandException, InterruptedException {
    var entry = new ConfigEntry(DefaultReplicaMarks.REQUESTED, String.valueOf(follow));
    for (List<ConfigResource> batch : batches(topics)) {
      Map<ConfigResource, Collection<AlterConfigOp>> changes = new HashMap<>();
      batch.forEach(
          topic -> changes.put(topic, List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET))));
      AdminCommand.await(admin.incrementalAlterConfigs(changes).all());
    }
  }

  private static List<List<ConfigResource>> batches(Collection<String> topics) {
    return topics.stream()
        .map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name))
        .gather(Gatherers.windowFixed(TOPICS_PER_REQUEST))
        .toList();
  }
}
