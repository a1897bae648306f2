package dev.tidemark.cli.topic;

import dev.tidemark.cli.cluster.CommitRule;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OldValues;
import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.metadata.CommitConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic alter}. */
@Command(
    name = "alter",
    description = "Adds partitions or switches the commit rule of a topic in use.")
final class TopicAlterCommand extends AdminCommand {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final long POLL_MS = 100;

  @Parameters(paramLabel = "NAME", description = "The topic's name.")
  String name = "";

  @Option(
      names = "--commit",
      paramLabel = "RULE",
      converter = CommitRule.Converter.class,
      description = CommitRule.HELP)
  @Nullable CommitRule commit;

  @Option(
      names = {"-p", "--partitions"},
      paramLabel = "N",
      description = "Add partitions until there are N. Keys then map to other partitions.")
  @Nullable Integer partitions;

  @Override
  protected void validateArguments() throws CommandException {
    Topics.requireName(name);
    if (commit == null && partitions == null) {
      throw CommandException.usage("give --partitions or --commit; 'config set' changes configs");
    }
  }

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    TopicDescription topic = Topics.describe(admin, name);
    if (partitions != null) {
      addPartitions(admin, topic, partitions);
    }
    if (commit != null) {
      switchRule(admin, commit, Topics.replicationFactor(topic));
    }
  }

  private void addPartitions(Admin admin, TopicDescription topic, int total)
      throws CommandException, InterruptedException {
    int before = topic.partitions().size();
    if (total < before) {
      throw CommandException.failed(
          "topic %s has %d partitions, and none can be removed; --partitions is the new total"
              .formatted(name, before));
    }
    if (total > before) {
      if (topic.isInternal()) {
        throw CommandException.failed(
            name + " is internal: with more partitions, its coordinators would lose their state");
      }
      await(admin.createPartitions(Map.of(name, NewPartitions.increaseTo(total))).all());
    }
    System.out.printf("Topic %s has %d partitions; %d were added.%n", name, total, total - before);
  }

  private void switchRule(Admin admin, CommitRule commit, int replicas)
      throws CommandException, InterruptedException {
    Map<String, String> configs = commit.isQuorum() ? commit.configs(replicas) : Map.of();
    List<AlterConfigOp> changes = new ArrayList<>();
    configs.forEach((key, value) ->
        changes.add(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET)));
    if (!commit.isQuorum()) {
      changes.add(
          new AlterConfigOp(
              new ConfigEntry(CommitConfig.SLACK, null), AlterConfigOp.OpType.DELETE));
    }
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
    OldValues old =
        OldValues.ofConfigs(
            admin, topic, changes.stream().map(one -> one.configEntry().name()).toList());
    await(admin.incrementalAlterConfigs(Map.of(topic, changes)).all());
    old.print();
    awaitRule(admin, CommitConfig.of(configs));
    System.out.println("The commit rule of " + name + " is " + commit.name() + ".");
  }

  private void awaitRule(Admin admin, CommitConfig expected)
      throws CommandException, InterruptedException {
    long startNs = System.nanoTime();
    while (!CommitConfig.of(Topics.ownConfigs(admin, name)).equals(expected)) {
      if (System.nanoTime() - startNs > TIMEOUT.toNanos()) {
        throw CommandException.failed(
            "the switch has not finished after %d s. It continues in the background, and needs a leader and min ISR caught-up replicas in every partition; see '%s'"
                .formatted(TIMEOUT.toSeconds(), SuggestedCommand.of("topic describe", name, "")));
      }
      Thread.sleep(POLL_MS);
    }
  }
}
