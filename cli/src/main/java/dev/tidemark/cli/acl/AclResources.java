package dev.tidemark.cli.acl;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import picocli.CommandLine.Option;

/** The options that select the resources of an {@code acl} command. */
final class AclResources {
  @Option(
      names = "--topic",
      paramLabel = "NAME",
      description = "A topic, or '*' for all. Repeatable.")
  List<String> topics = new ArrayList<>();

  @Option(
      names = "--group",
      paramLabel = "NAME",
      description = "A group, or '*' for all. Repeatable.")
  List<String> groups = new ArrayList<>();

  @Option(
      names = "--transactional-id",
      paramLabel = "ID",
      description = "A transactional id, or '*' for all. Repeatable.")
  List<String> transactionalIds = new ArrayList<>();

  @Option(names = "--cluster", description = "The cluster.")
  boolean cluster;

  /**
   * Returns the resource patterns. {@code type} does not apply to the cluster, whose name is fixed.
   */
  List<ResourcePattern> patterns(PatternType type) {
    List<ResourcePattern> all = new ArrayList<>();
    topics.forEach(name -> all.add(new ResourcePattern(ResourceType.TOPIC, name, type)));
    groups.forEach(name -> all.add(new ResourcePattern(ResourceType.GROUP, name, type)));
    transactionalIds.forEach(
        id -> all.add(new ResourcePattern(ResourceType.TRANSACTIONAL_ID, id, type)));
    if (cluster) {
      all.add(
          new ResourcePattern(ResourceType.CLUSTER, Resource.CLUSTER_NAME, PatternType.LITERAL));
    }
    return all;
  }
}
