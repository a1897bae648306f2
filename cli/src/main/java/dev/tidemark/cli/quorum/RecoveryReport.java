package dev.tidemark.cli.quorum;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.quorum.PeerSurvey.Peer;
import dev.tidemark.controller.election.PartitionPolicy;
import dev.tidemark.env.Directory;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.EffectiveConfigs;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.quorum.StoredMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;

/** Prints what a recovery may lose, and the commands that follow it. */
final class RecoveryReport {
  private static final int MAX_NAMES = 10;
  private static final String MIN_ISR = TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;

  private final StoppedNodeCommand.Local node;
  private final MetadataImage image;
  private final RecoveryChecks checks;
  private final Set<Integer> survivors = new TreeSet<>();
  private final Collection<TopicImage> topics;

  RecoveryReport(StoppedNodeCommand.Local node, MetadataImage image, RecoveryChecks checks) {
    this.node = node;
    this.image = image;
    this.checks = checks;
    this.topics =
        image.topics().topicsByName().values().stream()
            .sorted(
                Comparator.comparing((TopicImage topic) -> Topic.isInternal(topic.name()))
                    .thenComparing(TopicImage::name))
            .toList();
    survivors.add(checks.self().nodeId());
    checks.peers().stream().filter(Peer::isRunning).forEach(peer -> survivors.add(peer.nodeId()));
  }

  void printNodes() {
    StoredMetadata stored = checks.stored();
    System.out.printf(
        "The metadata log of node %d ends at offset %d. Its voters are %s.%n",
        checks.self().nodeId(),
        stored.endOffset(),
        stored.voters().stream().map(QuorumVoter::nodeId).toList());
    TextTable table = new TextTable("NODE", "ADDRESS", "STATE");
    for (Peer peer : checks.peers()) {
      table.add(
          peer.nodeId() < 0 ? null : peer.nodeId(),
          peer.address().text(),
          peer.problem().isEmpty()
              ? "has metadata up to offset " + peer.endOffset()
              : peer.problem());
    }
    table.print();
  }

  void printLosses() throws IOException {
    StoredMetadata stored = checks.stored();
    System.out.printf("%nWhat may be lost:%n");
    System.out.printf(
        "- Changes to topics, configs, users, ACLs and links after %s.%n",
        Instant.ofEpochMilli(stored.lastTimeMs()));
    if (stored.damage() != null) {
      System.out.printf("- The rest of this node's metadata log: %s.%n", stored.damage());
    }
    printLoss(
        "All records of partitions without a replica on this or a running node",
        partitions(one -> surviving(one.replicas) == 0));
    printLoss(
        "Acknowledged records of partitions whose surviving replicas were out of sync",
        partitions(one -> surviving(one.replicas) > 0 && !hasEligibleSurvivor(one)));
    printLoss(
        "The latest records, if the survivors fell behind or lost power",
        partitions(
            one -> hasEligibleSurvivor(one) && surviving(one.replicas) < one.replicas.length));
    printLoss(
        "Partitions on this node that its metadata lacks, which are kept as stray directories",
        unknownDirectories());
    checks
        .betterSurvivor()
        .ifPresent(peer ->
            System.out.printf(
                "%nNode %d has a longer metadata log. To lose less, stop it and recover there instead.%n",
                peer.nodeId()));
    System.out.printf(
        "%nMake sure that the nodes that did not respond are stopped, and not just cut off.%n");
    System.out.printf("The present metadata log is kept as %s.%n", node.keptPath());
  }

  private static void printLoss(String what, List<String> names) {
    if (!names.isEmpty()) {
      int shown = Math.min(names.size(), MAX_NAMES);
      String rest = shown < names.size() ? " and %d more".formatted(names.size() - shown) : "";
      System.out.printf("- %s: %s%s.%n", what, String.join(", ", names.subList(0, shown)), rest);
    }
  }

  void printNextSteps() {
    System.out.printf("%nNext steps (docs/troubleshoot/lost-quorum.md):%n");
    System.out.println("- Start this node.");
    printStep(
        "Every other node now stops when it reaches this one. Run this on each, and start it again:",
        List.of("tidemark quorum rejoin --config FILE --yes"));
    if (!partitions(one -> surviving(one.replicas) < one.replicas.length).isEmpty()) {
      printStep(
          "Once all survivors run, let the partitions that wait for lost nodes elect their best replica:",
          List.of("tidemark topic elect --unclean --all"));
    }
    printStep(
        "To accept acks=all with a single copy until the lost nodes are replaced:",
        minIsrCommands());
    Set<Integer> nodes = new TreeSet<>(image.cluster().brokers().keySet());
    checks.stored().voters().forEach(voter -> nodes.add(voter.nodeId()));
    printStep(
        "Replace each lost node, on a new machine with the same process.roles:",
        nodes.stream()
            .filter(id -> !survivors.contains(id))
            .map(id ->
                "tidemark server --config FILE --join %s --replace %d".formatted(joinAddress(), id))
            .toList());
    if (hasTieredTopics()) {
      printStep(
          "Let this cluster upload to the bucket of tiered storage again:",
          List.of("tidemark remote claim"));
    }
  }

  private boolean hasTieredTopics() {
    return image.topics().topicsByName().keySet().stream()
        .map(name ->
            image
                .configs()
                .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, name)))
        .anyMatch(configs ->
            Boolean.parseBoolean(
                configs.getOrDefault(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG, "").strip()));
  }

  private String joinAddress() {
    return requireNonNull(checks.self().address()).text();
  }

  private static void printStep(String step, List<String> commands) {
    if (!commands.isEmpty()) {
      System.out.println("- " + step);
      commands.forEach(command -> System.out.println("  $ " + command));
    }
  }

  /** Quorum commit cannot run on a single replica, so such topics wait for the replacements. */
  private List<String> minIsrCommands() {
    var policy =
        new PartitionPolicy(new EffectiveConfigs(node.config().nodeId(), node.config().texts()));
    Set<String> commands = new TreeSet<>();
    for (TopicImage topic : topics) {
      int minIsr = policy.minInsyncReplicas(image, topic.name());
      Map<String, String> own =
          image
              .configs()
              .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, topic.name()));
      boolean isShort =
          topic.partitions().values().stream()
              .anyMatch(one ->
                  surviving(one.replicas) > 0
                      && surviving(one.replicas) < Math.min(minIsr, one.replicas.length));
      if (isShort && !CommitConfig.of(own).isQuorum()) {
        String target = own.containsKey(MIN_ISR) ? "--topic=" + topic.name() : "--cluster";
        commands.add("tidemark config set %s %s=1  # was %d".formatted(target, MIN_ISR, minIsr));
      }
    }
    return List.copyOf(commands);
  }

  private boolean hasEligibleSurvivor(PartitionRegistration partition) {
    return surviving(partition.isr) + surviving(partition.elr) > 0;
  }

  private long surviving(int[] brokers) {
    return Arrays.stream(brokers).filter(survivors::contains).count();
  }

  private List<String> partitions(Predicate<PartitionRegistration> condition) {
    return topics.stream()
        .flatMap(topic ->
            new TreeMap<>(topic.partitions())
                .entrySet().stream()
                    .filter(one -> condition.test(one.getValue()))
                    .map(one -> topic.name() + "-" + one.getKey()))
        .toList();
  }

  private List<String> unknownDirectories() throws IOException {
    Set<String> names = new TreeSet<>();
    for (Directory logDir : node.logDirs()) {
      logDir.list().stream()
          .filter(name -> name.matches(".+-\\d+"))
          .filter(name -> Files.isDirectory(Path.of(logDir.path(), name)))
          .forEach(names::add);
    }
    names.remove(Topic.CLUSTER_METADATA_TOPIC_PARTITION.toString());
    partitions(one -> true).forEach(names::remove);
    return List.copyOf(names);
  }
}
