package dev.tidemark.cli.topic;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.metadata.SchemasTopic;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.internals.Topic;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic delete}. */
@Command(name = "delete", description = "Deletes topics with all their records.")
final class TopicDeleteCommand extends AdminCommand {
  @Parameters(paramLabel = "NAME", arity = "1..*", description = "The topics' names.")
  List<String> names = List.of();

  @Option(
      names = "--internal",
      description = "Allow deleting internal topics, such as __consumer_offsets.")
  boolean internal;

  @Override
  protected void validateArguments() throws CommandException {
    for (String name : names) {
      Topics.requireName(name);
      if (Topic.isInternal(name) && !internal) {
        throw CommandException.failed(
            name
                + " is an internal topic with broker state, such as the committed offsets of all groups; nothing was deleted; give --internal to delete it");
      }
    }
  }

  private void requireNoManagedSchemas(Admin admin) throws CommandException, InterruptedException {
    if (internal || !names.contains(SchemasTopic.NAME)) {
      return;
    }
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, SchemasTopic.NAME);
    ConfigEntry managed;
    try {
      managed =
          requireNonNull(admin.describeConfigs(List.of(topic)).all().get().get(topic))
              .get(SchemasTopic.MANAGED);
    } catch (ExecutionException e) {
      return; // the deletion reports a missing topic, and needs no DescribeConfigs
    }
    if (managed != null && Boolean.parseBoolean(managed.value())) {
      throw CommandException.failed(
          SchemasTopic.NAME
              + " holds the registry's schemas, without which their records cannot be read; nothing was deleted; give --internal to delete it");
    }
  }

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    requireNoManagedSchemas(admin);
    Map<String, KafkaFuture<Void>> results = admin.deleteTopics(names).topicNameValues();
    List<String> deleted = new ArrayList<>();
    Set<String> denied = new TreeSet<>();
    List<String> errors = new ArrayList<>();
    for (String name : new LinkedHashSet<>(names)) {
      KafkaFuture<Void> result = results.get(name);
      if (result == null) {
        errors.add(name + ": the broker returned no result");
        continue;
      }
      try {
        await(result);
        deleted.add(name);
      } catch (CommandException e) {
        if (e.getCause() instanceof TopicAuthorizationException) {
          denied.add(name);
        }
        errors.add(name + ": " + Topics.withRemedy(e, name).getMessage());
      }
    }
    if (!deleted.isEmpty()) {
      System.out.println("Deleted " + String.join(", ", deleted) + ".");
    }
    if (!errors.isEmpty()) {
      throw CommandException.failed(
          "not deleted: " + String.join("; ", errors),
          denied.isEmpty() ? null : new TopicAuthorizationException(denied));
    }
  }
}
