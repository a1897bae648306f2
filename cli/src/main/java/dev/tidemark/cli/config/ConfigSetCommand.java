package dev.tidemark.cli.config;

import dev.tidemark.cli.cluster.Brokers;
import dev.tidemark.cli.cluster.ConfigWarnings;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OldValues;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidemark config set}. */
@Command(name = "set", description = "Sets configs; they take effect immediately.")
final class ConfigSetCommand extends AdminCommand {
  @Mixin ConfigTarget target = new ConfigTarget();

  @Parameters(arity = "1..*", paramLabel = "KEY=VALUE", description = "The configs to set.")
  Map<String, String> configs = new LinkedHashMap<>();

  @Override
  protected void validateArguments() throws CommandException {
    target.validateArguments();
  }

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    List<AlterConfigOp> changes =
        configs.entrySet().stream()
            .map(one ->
                new AlterConfigOp(
                    new ConfigEntry(one.getKey(), one.getValue()), AlterConfigOp.OpType.SET))
            .toList();
    ConfigResource resource = target.resource(admin);
    OldValues old = OldValues.ofConfigs(admin, resource, configs.keySet());
    await(admin.incrementalAlterConfigs(Map.of(resource, changes)).all());
    old.print();
    System.out.println("Set " + String.join(", ", configs.keySet()) + " of " + target.text() + ".");
    warnings(admin).forEach(System.err::println);
  }

  private List<String> warnings(Admin admin) throws CommandException, InterruptedException {
    String topic = target.choice.topic;
    if (topic != null) {
      List<String> warnings = new ArrayList<>(ConfigWarnings.ofRetention(admin, topic, configs));
      warnings.addAll(
          ConfigWarnings.ofTopic(configs, Topics.replicationFactor(Topics.describe(admin, topic))));
      return warnings;
    }
    String queue = configs.getOrDefault("errors.deadletterqueue.topic.name", "").strip();
    if (!queue.isEmpty()) {
      return ConfigWarnings.ofDeadLetterQueue(admin, queue);
    }
    return target.isBroker()
        ? ConfigWarnings.ofBrokers(configs, Brokers.ids(admin).size())
        : List.of();
  }
}
