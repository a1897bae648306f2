package dev.tidemark.cli;

import dev.tidemark.metadata.CommitConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic alter}. */
@Command(name = "alter", description = "Switches a topic's commit rule while it is in use.")
final class TopicAlterCommand extends AdminCommand {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final long POLL_MS = 100;

  @Parameters(paramLabel = "NAME", description = "The topic's name.")
  String name = "";

  @Option(
      names = "--commit",
      required = true,
      paramLabel = "RULE",
      converter = CommitRule.Converter.class,
      description = CommitRule.HELP)
  CommitRule commit = new CommitRule("isr");

  @Override
  void refuseMistakes() throws CommandFailure {
    Topics.requireName(name);
  }

  @Override
  boolean isDecidedByController() {
    return true;
  }

  @Override
  void run(Admin admin) throws CommandFailure, InterruptedException {
    int replicas = Topics.replicationFactor(Topics.describe(admin, name));
    Map<String, String> configs = commit.isQuorum() ? commit.configs(replicas) : Map.of();
    List<AlterConfigOp> changes = new ArrayList<>();
    configs.forEach(
        (key, value) ->
            changes.add(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET)));
    if (!commit.isQuorum()) {
      changes.add(
          new AlterConfigOp(
              new ConfigEntry(CommitConfig.SLACK, null), AlterConfigOp.OpType.DELETE));
    }
    await(
        admin
            .incrementalAlterConfigs(
                Map.of(new ConfigResource(ConfigResource.Type.TOPIC, name), changes))
            .all());
    awaitRule(admin, CommitConfig.of(configs));
    System.out.println("The commit rule of " + name + " is " + commit.name() + ".");
  }

  private void awaitRule(Admin admin, CommitConfig wanted)
      throws CommandFailure, InterruptedException {
    long startNs = System.nanoTime();
    while (!CommitConfig.of(Topics.ownConfigs(admin, name)).equals(wanted)) {
      if (System.nanoTime() - startNs > TIMEOUT.toNanos()) {
        throw CommandFailure.failed(
            "the switch has not finished after %d s. It goes on, and needs a leader and min ISR caught-up replicas in every partition; see 'tidemark topic describe %s'"
                .formatted(TIMEOUT.toSeconds(), name));
      }
      Thread.sleep(POLL_MS);
    }
  }
}
