package dev.tidemark.cli.link;

import static dev.tidemark.server.link.Calls.await;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.server.link.AdminPool;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.OffsetLedger;
import dev.tidemark.server.link.OffsetSites;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.link.TopicSync;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/**
 * One of a link's two clusters.
 *
 * @param side names it in messages
 */
record Site(String side, AdminPool clients, ClusterCalls calls) {
  static final ConfigResource DEFAULTS = new ConfigResource(ConfigResource.Type.BROKER, "");

  /** How many partitions one request may switch to another state. */
  private static final int MAX_SWITCHED = 10_000;

  Site(String side, Admin admin, ClusterCalls calls) {
    this(side, AdminPool.of(admin), calls);
  }

  Admin admin() {
    return clients.first();
  }

  SortedMap<String, LinkConfig> links() throws IOException, InterruptedException {
    return LinkConfig.all(defaults());
  }

  /** The cluster's default broker configs. */
  Map<String, String> defaults() throws IOException, InterruptedException {
    Map<String, String> values = new TreeMap<>();
    await("read the links of " + side, admin().describeConfigs(List.of(DEFAULTS)).all())
        .values()
        .forEach(config ->
            config.entries().stream()
                .filter(one -> one.value() != null)
                .forEach(one -> values.put(one.name(), one.value())));
    return values;
  }

  LinkConfig link(String name) throws CommandException, IOException, InterruptedException {
    LinkConfig link = links().get(name);
    if (link == null) {
      throw CommandException.failed(
          "there is no link %s; see 'tidemark link list'".formatted(TextTable.escape(name)));
    }
    return link;
  }

  String clusterId() throws IOException, InterruptedException {
    return await("reach " + side, admin().describeCluster().clusterId());
  }

  /** Those of the topics that exist. Fails if ACLs hide one's configs. */
  SortedMap<String, TopicFacts> topics(Collection<String> names)
      throws IOException, InterruptedException {
    return topics(names, true);
  }

  SortedMap<String, TopicFacts> topics(Collection<String> names, boolean withConfigs)
      throws IOException, InterruptedException {
    List<String> denials = new ArrayList<>();
    SortedMap<String, TopicFacts> topics =
        TopicFacts.describe(admin(), side, names, name -> withConfigs, denials::add);
    if (!denials.isEmpty()) {
      throw new IOException(denials.get(0));
    }
    return topics;
  }

  /** The topics that are, or were, mirrors of a link. */
  List<TopicFacts> topicsOf(String link) throws IOException, InterruptedException {
    return topics(TopicFacts.names(admin(), side)).values().stream()
        .filter(topic -> topic.link().name().equals(link))
        .toList();
  }

  GroupOffsets offsets() {
    return new GroupOffsets(clients, side);
  }

  /** Commands have their own transactional id, so that they do not fence the link's broker. */
  OffsetSites offsetsFrom(Site source, String link) {
    return new OffsetSites(
        source.offsets(), offsets(), calls, OffsetLedger.groupOf(link) + ".command");
  }

  /** {@code action} is followed by this cluster's name in errors. */
  Map<TopicPartition, Long> listOffsets(String action, Map<TopicPartition, OffsetSpec> request)
      throws IOException, InterruptedException {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    await(action + " " + side, admin().listOffsets(request).all())
        .forEach((key, found) -> offsets.put(key, found.offset()));
    return offsets;
  }

  LeaderReports reports(Collection<TopicFacts> topics) throws IOException {
    return LeaderReports.fetch(calls, TopicFacts.partitionsOf(topics));
  }

  void alter(Map<ConfigResource, Collection<AlterConfigOp>> changes, String action)
      throws IOException, InterruptedException {
    await(action + " in " + side, admin().incrementalAlterConfigs(changes).all());
  }

  /**
   * Switches topics, as many as possible in one metadata batch, and waits until all brokers know.
   */
  void setState(List<TopicFacts> topics, TopicLink.State state, Polling polling)
      throws CommandException, IOException, InterruptedException {
    setState(topics, state, topic -> Map.of(TopicLink.STATE, state.word()), polling);
  }

  void setState(
      List<TopicFacts> topics,
      TopicLink.State state,
      Function<TopicFacts, Map<String, String>> configs,
      Polling polling)
      throws CommandException, IOException, InterruptedException {
    for (var batch : batches(topics, configs)) {
      alter(batch, "set the state " + state.word());
    }
    if (!topics.isEmpty()) {
      List<String> names = namesOf(topics);
      awaitEveryBroker(
          "the state " + state.word(),
          polling,
          broker ->
              calls
                  .configs(broker, ConfigResource.Type.TOPIC, names, List.of(TopicLink.STATE))
                  .values()
                  .stream()
                  .allMatch(values -> TopicLink.of(values).state() == state));
    }
  }

  /** Fails if the cluster would reject {@link #setState}, as for a missing right. */
  void validateState(List<TopicFacts> topics, TopicLink.State state)
      throws IOException, InterruptedException {
    for (var batch : batches(topics, topic -> Map.of(TopicLink.STATE, state.word()))) {
      await(
          "set the state %s in %s".formatted(state.word(), side),
          admin()
              .incrementalAlterConfigs(batch, new AlterConfigsOptions().validateOnly(true))
              .all());
    }
  }

  private static List<Map<ConfigResource, Collection<AlterConfigOp>>> batches(
      List<TopicFacts> topics, Function<TopicFacts, Map<String, String>> configs) {
    List<Map<ConfigResource, Collection<AlterConfigOp>>> batches = new ArrayList<>();
    int partitions = 0;
    for (TopicFacts topic : topics) {
      if (batches.isEmpty() || partitions + topic.partitions() > MAX_SWITCHED) {
        batches.add(new LinkedHashMap<>());
        partitions = 0;
      }
      batches
          .get(batches.size() - 1)
          .put(TopicFacts.resource(topic.name()), TopicSync.setting(configs.apply(topic)));
      partitions += topic.partitions();
    }
    return batches;
  }

  /** A question to one broker. */
  interface BrokerCheck {
    boolean holdsAt(Node broker) throws IOException;
  }

  void awaitEveryBroker(String change, Polling polling, BrokerCheck check)
      throws CommandException, IOException, InterruptedException {
    polling.until(() -> {
      for (Node broker : calls.brokers()) {
        if (!broker.isFenced() && !check.holdsAt(broker)) {
          return "broker %d of %s has not applied %s".formatted(broker.id(), side, change);
        }
      }
      return null;
    });
  }

  static List<String> namesOf(Collection<TopicFacts> topics) {
    return topics.stream().map(TopicFacts::name).toList();
  }
}
