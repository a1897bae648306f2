package dev.tidemark.cli.cluster;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.HiddenTopics;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/** Topic lookups and checks that several commands use. */
public final class Topics {
  private Topics() {}

  /** Rejects an invalid topic name without contacting a broker. */
  public static void requireName(String name) throws CommandException {
    try {
      Topic.validate(name);
    } catch (InvalidTopicException e) {
      String reason = FailureText.of(e).replaceFirst("^Topic name is invalid: ", "");
      throw CommandException.usage("the topic name is invalid: " + reason + "; correct it");
    }
  }

  /** Describes a topic. Fails with a remedy if it does not exist. */
  public static TopicDescription describe(Admin admin, String name)
      throws CommandException, InterruptedException {
    KafkaFuture<TopicDescription> result =
        admin.describeTopics(List.of(name)).topicNameValues().get(name);
    if (result == null) {
      throw CommandException.failed("the broker returned no result for topic " + name);
    }
    try {
      return AdminCommand.await(result);
    } catch (CommandException e) {
      throw withRemedy(e, name);
    }
  }

  /** Describes all topics, including internal ones, sorted by name. */
  public static List<TopicDescription> describeAll(Admin admin)
      throws CommandException, InterruptedException {
    Collection<String> names =
        AdminCommand.await(admin.listTopics(new ListTopicsOptions().listInternal(true)).names());
    return List.copyOf(
        new TreeMap<>(AdminCommand.await(admin.describeTopics(names).allTopicNames())).values());
  }

  /** Whether {@link #describeAll} leaves out topics that the caller may not describe. */
  public static boolean areSomeHidden(ClusterCalls calls) throws CommandException {
    try {
      return HiddenTopics.areReported(calls);
    } catch (IOException e) {
      throw CommandException.failed(e);
    }
  }

  /**
   * Fails if a partition of a coordinator's topic is offline. Listings leave out its entries
   * without an error.
   */
  public static void requireCoordinators(ClusterCalls calls, String topic)
      throws CommandException, IOException {
    for (var partition : calls.partitions(null).entrySet()) { // naming it could log a denial
      if (partition.getKey().topic().equals(topic) && partition.getValue().leader() < 0) {
        throw CommandException.failed(
            "the list may be incomplete, because %s has no leader; see 'tidemark doctor'"
                .formatted(partition.getKey()));
      }
    }
  }

  public static boolean exists(Admin admin, String name)
      throws CommandException, InterruptedException {
    try {
      TopicDescription _ = describe(admin, name);
      return true;
    } catch (CommandException e) {
      if (isUnknown(e)) {
        return false;
      }
      throw e;
    }
  }

  /** Fails unless all of these topics exist. */
  public static void requireAll(Admin admin, Collection<String> names)
      throws CommandException, InterruptedException {
    for (String name : names) {
      TopicDescription _ = describe(admin, name);
    }
  }

  /** Fails unless the survey has this topic. A survey also lacks the topics that ACLs hide. */
  public static void requireSurveyed(ClusterCalls calls, Survey survey, String name)
      throws CommandException, IOException {
    if (!survey.topicConfigs().containsKey(name)) {
      HiddenTopics.requireDescribeAllowed(calls, name);
      throw unknown(name);
    }
  }

  /** Adds a remedy if the failure is that the topic does not exist. */
  public static CommandException withRemedy(CommandException e, String name) {
    return isUnknown(e) ? unknown(name, e.getCause()) : e;
  }

  /** Fails unless a topic with {@code count} partitions has this one. */
  public static TopicPartition requirePartition(String name, int partition, int count)
      throws CommandException {
    if (partition < 0 || partition >= count) {
      throw CommandException.failed(
          "topic %s has no partition %d; it has 0 to %d".formatted(name, partition, count - 1));
    }
    return new TopicPartition(name, partition);
  }

  /** The chosen partitions of a topic in ascending order, or all if none is chosen. */
  public static List<TopicPartition> partitions(Admin admin, String name, List<Integer> chosen)
      throws CommandException, InterruptedException {
    int count = describe(admin, name).partitions().size();
    List<TopicPartition> partitions = new ArrayList<>();
    for (int partition :
        chosen.isEmpty() ? IntStream.range(0, count).boxed().toList() : new TreeSet<>(chosen)) {
      partitions.add(requirePartition(name, partition, count));
    }
    return partitions;
  }

  public static CommandException unknown(String name) {
    return unknown(name, null);
  }

  private static CommandException unknown(String name, @Nullable Throwable cause) {
    return CommandException.failed(
        "there is no topic " + name + "; see 'tidemark topic list'", cause);
  }

  private static boolean isUnknown(CommandException e) {
    return e.getCause() instanceof UnknownTopicOrPartitionException;
  }

  public static void createIfAbsent(Admin admin, NewTopic topic)
      throws CommandException, InterruptedException {
    try {
      AdminCommand.await(admin.createTopics(List.of(topic)).all());
    } catch (CommandException e) {
      if (!(e.getCause() instanceof TopicExistsException)) {
        throw e;
      }
    }
  }

  /** The configs that are set on the topic itself, by name. */
  public static Map<String, String> ownConfigs(Admin admin, String name)
      throws CommandException, InterruptedException {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, name);
    Map<String, String> own = new TreeMap<>();
    for (Config config :
        AdminCommand.await(admin.describeConfigs(List.of(resource)).all()).values()) {
      for (ConfigEntry entry : config.entries()) {
        if (entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG) {
          own.put(entry.name(), entry.value());
        }
      }
    }
    return own;
  }

  /** The value that applies to the topic; null if it cannot be read in time, or is denied. */
  public static @Nullable String effectiveConfig(
      Admin admin, String name, String key, int timeoutMs) throws InterruptedException {
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, name);
    var options = new DescribeConfigsOptions().timeoutMs(timeoutMs);
    try {
      Config config =
          AdminCommand.await(admin.describeConfigs(List.of(resource), options).all()).get(resource);
      ConfigEntry entry = config == null ? null : config.get(key);
      return entry == null ? null : entry.value();
    } catch (CommandException e) {
      return null;
    }
  }

  /** Returns the smallest number of replicas of any partition. */
  public static int replicationFactor(TopicDescription topic) {
    return topic.partitions().stream().mapToInt(one -> one.replicas().size()).min().orElse(0);
  }
}
