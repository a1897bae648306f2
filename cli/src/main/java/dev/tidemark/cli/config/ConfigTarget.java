package dev.tidemark.cli.config;

import dev.tidemark.cli.cluster.Brokers;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.CommandException;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;

/** The options that select the resource of a {@code config} command. */
final class ConfigTarget {
  @ArgGroup(multiplicity = "1")
  Choice choice = new Choice();

  /** Exactly one of these options is required. */
  static final class Choice {
    @Option(names = "--topic", paramLabel = "NAME", description = "A topic's configs.")
    @Nullable String topic;

    @Option(names = "--group", paramLabel = "NAME", description = "A group's configs.")
    @Nullable String group;

    @Option(names = "--broker", paramLabel = "ID", description = "A broker's configs.")
    @Nullable Integer broker;

    @Option(names = "--cluster", description = "The cluster-wide defaults for all brokers.")
    boolean cluster;
  }

  /** Rejects an invalid topic name. */
  void validateArguments() throws CommandException {
    if (choice.topic != null) {
      Topics.requireName(choice.topic);
    }
  }

  /** Returns the resource after checking that it exists. A group need not exist yet. */
  ConfigResource resource(Admin admin) throws CommandException, InterruptedException {
    if (choice.broker != null) {
      Brokers.requireAll(admin, List.of(choice.broker));
    }
    if (choice.topic != null) {
      Topics.requireAll(admin, List.of(choice.topic));
    }
    return resource();
  }

  private ConfigResource resource() {
    if (choice.topic != null) {
      return new ConfigResource(ConfigResource.Type.TOPIC, choice.topic);
    }
    if (choice.group != null) {
      return new ConfigResource(ConfigResource.Type.GROUP, choice.group);
    }
    String broker = choice.broker == null ? "" : String.valueOf(choice.broker);
    return new ConfigResource(ConfigResource.Type.BROKER, broker);
  }

  /** Whether the target is a broker or the cluster-wide broker defaults. */
  boolean isBroker() {
    return choice.topic == null && choice.group == null;
  }

  /** Names the resource in messages, such as "topic orders". */
  String text() {
    if (choice.topic != null) {
      return "topic " + choice.topic;
    }
    if (choice.group != null) {
      return "group " + choice.group;
    }
    return choice.broker == null ? "the cluster" : "broker " + choice.broker;
  }
}
