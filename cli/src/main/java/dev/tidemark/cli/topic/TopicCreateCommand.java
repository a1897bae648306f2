package dev.tidemark.cli.topic;

import dev.tidemark.cli.cluster.CommitRule;
import dev.tidemark.cli.cluster.ConfigWarnings;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.CommitConfig;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic create}. */
@Command(name = "create", description = "Creates a topic.")
final class TopicCreateCommand extends AdminCommand {
  private static final int USUAL_REPLICAS = 3;

  @Parameters(paramLabel = "NAME", description = "The topic's name.")
  String name = "";

  @Option(
      names = {"-p", "--partitions"},
      paramLabel = "N",
      description = "The number of partitions. Default: the broker's num.partitions.")
  @Nullable Integer partitions;

  @Option(
      names = {"-r", "--replication-factor"},
      paramLabel = "N",
      description =
          "The number of replicas. Default: the broker's default.replication.factor, and more as the cluster grows.")
  @Nullable Short replicationFactor;

  @Option(
      names = "--config",
      paramLabel = "KEY=VALUE",
      description = "A topic config; may be repeated.")
  Map<String, String> configs = new LinkedHashMap<>();

  @Option(
      names = "--commit",
      paramLabel = "RULE",
      converter = CommitRule.Converter.class,
      description = CommitRule.HELP + " Default: isr.")
  @Nullable CommitRule commit;

  @Override
  protected void validateArguments() throws CommandException {
    Topics.requireName(name);
    if (commit != null) {
      rejectConfig(CommitConfig.SLACK);
      if (commit.isQuorum()) {
        rejectConfig(CommitRule.MIN_ISR);
      }
    }
  }

  private void rejectConfig(String key) throws CommandException {
    if (configs.containsKey(key)) {
      throw CommandException.usage("--commit determines " + key + "; give only one of them");
    }
  }

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, IOException, InterruptedException {
    NewTopic topic =
        new NewTopic(name, Optional.ofNullable(partitions), Optional.ofNullable(replicationFactor))
            .configs(configs);
    if (commit != null && commit.isQuorum()) {
      // Only the controller knows the default replication factor.
      int replicas =
          await(
              admin
                  .createTopics(List.of(topic), new CreateTopicsOptions().validateOnly(true))
                  .replicationFactor(name));
      configs.putAll(commit.configs(replicas));
      topic =
          new NewTopic(name, Optional.ofNullable(partitions), Optional.of((short) replicas))
              .configs(configs);
    }
    CreateTopicsResult created = admin.createTopics(List.of(topic));
    await(created.all());
    try {
      int replicas = await(created.replicationFactor(name));
      var effective = await(created.config(name));
      int minIsr = Math.min(replicas, Integer.parseInt(effective.get(CommitRule.MIN_ISR).value()));
      System.out.printf(
          "Created topic %s. Partitions: %d. Replicas: %d. Min ISR: %d.%n",
          name, await(created.numPartitions(name)), replicas, minIsr);
      ConfigWarnings.ofTopic(configs, replicas).forEach(System.err::println);
      ConfigWarnings.ofRetention(key -> effective.get(key).value()).forEach(System.err::println);
      if (replicationFactor == null) {
        warnIfWeakened(admin, replicas, minIsr);
      }
    } catch (CommandException e) {
      System.out.println("Created topic " + name + ".");
      // The response has the replication factor only for a user who may describe configs.
      if (!(e.getCause() instanceof TopicAuthorizationException)) {
        throw e;
      }
    }
  }

  /**
   * The controller lowers the default replication factor to the number of brokers that it can use.
   */
  private void warnIfWeakened(Admin admin, int replicas, int minIsr)
      throws CommandException, IOException, InterruptedException {
    List<Node> brokers = bootstrap.calls().brokers();
    long running = brokers.stream().filter(one -> !one.isFenced()).count();
    if (brokers.size() > 1 && replicas < USUAL_REPLICAS && replicas >= running) {
      String raise = "--brokers IDS --replication-factor " + USUAL_REPLICAS;
      System.err.printf(
          "Warning: the replication factor is only %d, the number of running brokers%s. Once more run, %s.%n",
          replicas,
          minIsr == replicas ? ", so any restart stops acks=all writes" : "",
          ClusterFeatures.hasCurrentFormat(await(admin.describeFeatures().featureMetadata()))
              ? "it grows by itself, as far as default.replication.factor allows"
              : "raise it with '" + SuggestedCommand.of("topic reassign", name, raise) + "'");
    }
  }
}
