package dev.tidemark.controller.config;

import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.controller.election.PartitionKey;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.protocol.TopicLink.State;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;

/**
 * Validates the changes that one request makes to links and to the topics' part in them. Throws
 * {@link RejectedException}.
 *
 * <pre>
 * From      To        By
 * (none)    mirror    creating the topic
 * mirror    writable  a promotion
 * writable  fenced    fencing; an ordinary topic counts as writable
 * fenced    writable  lifting the fence
 * fenced    mirror    a reversal, which also names the link and the origin
 * </pre>
 */
public final class LinkConfigRules {
  /**
   * How far a promotion raises the leader epochs. An epoch and an offset name the same record in
   * both clusters as long as the old source holds fewer elections than this before it follows.
   */
  static final int PROMOTION_EPOCHS = TopicLink.PROMOTION_EPOCHS;

  private static final int MAX_FIRST_EPOCH = LinkConfig.MAX_EPOCH + 1_000 * PROMOTION_EPOCHS;

  private final MetadataImage image;
  private int switchedPartitions;

  /** What the request has done so far to the links that its topics name, and the reverse. */
  private final Set<String> usedLinks = new HashSet<>();

  private final Set<String> deletedLinks = new HashSet<>();

  public LinkConfigRules(MetadataImage image) {
    this.image = image;
  }

  public void onCreate(String topic, Map<String, String> configs) {
    if (TopicLink.KEYS.stream().noneMatch(configs::containsKey)) {
      return;
    }
    TopicLink link = parse(configs);
    if (!link.isMirror()) {
      throw invalid(
          "A new topic is either a mirror or has no %s configs: remove them from %s."
              .formatted(TopicLink.NAME, topic));
    }
    checkMirror(topic, link, configs);
  }

  /** Checks a change, and adds the first epoch of a promotion or reversal to {@code proposed}. */
  void onAlter(
      TopicImage topic, Map<String, String> current, Map<String, @Nullable String> proposed) {
    TopicLink before = TopicLink.of(current);
    TopicLink after = parse(proposed);
    boolean isReversal = before.state() == State.FENCED && after.isMirror();
    for (String key : changedKeys(current, proposed)) {
      boolean mayChange =
          key.equals(TopicLink.STATE)
              ? proposed.get(key) != null || before.name().isEmpty()
              : isReversal;
      if (!mayChange) {
        throw invalid(
            "%s of %s cannot be changed or deleted. See 'tidemark link --help'."
                .formatted(key, topic.name()));
      }
    }
    if (after.isMirror()) {
      checkMirror(topic.name(), after, proposed);
    }
    if (before.state() == after.state()) {
      return;
    }
    if (Topic.isInternal(topic.name())) {
      throw invalid("The internal topic " + topic.name() + " cannot be part of a link.");
    }
    if (before.isMirror() != after.isMirror()) {
      if (!isReversal && after.state() != State.WRITABLE) {
        throw invalid(
            "%s cannot go from %s to %s: %s it first."
                .formatted(
                    topic.name(),
                    before.state().word(),
                    after.state().word(),
                    before.isMirror() ? "promote" : "fence"));
      }
      proposed.put(
          TopicLink.FIRST_EPOCH, firstEpoch(topic, after, isReversal ? 1 : PROMOTION_EPOCHS));
    }
    countSwitch(topic);
  }

  private static List<String> changedKeys(
      Map<String, String> current, Map<String, @Nullable String> proposed) {
    return Stream.concat(current.keySet().stream(), proposed.keySet().stream())
        .filter(TopicLink::isLinkKey)
        .filter(key -> !Objects.equals(current.get(key), proposed.get(key)))
        .distinct()
        .sorted()
        .toList();
  }

  private static TopicLink parse(Map<String, ? extends @Nullable String> configs) {
    try {
      return TopicLink.of(configs);
    } catch (IllegalArgumentException e) {
      throw invalid(TopicLink.ORIGIN + " must be a list of topic ids: " + e.getMessage());
    }
  }

  private void checkMirror(
      String topic, TopicLink link, Map<String, ? extends @Nullable String> configs) {
    if (Topic.isInternal(topic)) {
      throw invalid("The internal topic " + topic + " cannot be a mirror.");
    }
    if (!LinkConfig.all(image).containsKey(link.name()) || deletedLinks.contains(link.name())) {
      throw invalid(
          "There is no link '%s' for the mirror %s: run 'tidemark link create' first."
              .formatted(link.name(), topic));
    }
    if (link.firstEpoch() < 0) {
      throw invalid("%s of %s cannot be negative.".formatted(TopicLink.FIRST_EPOCH, topic));
    }
    if (link.origins().isEmpty()) {
      throw invalid(
          "The mirror %s needs %s, the source's topic id.".formatted(topic, TopicLink.ORIGIN));
    }
    if (CommitConfig.of(configs).isQuorum()) {
      // Its epoch markers would take offsets that belong to the source.
      throw invalid("%s cannot both be a mirror and use quorum commit.".formatted(topic));
    }
    usedLinks.add(link.name());
  }

  /** A mirror that has not reached its source yet knows that one's epochs only from its configs. */
  private static String firstEpoch(TopicImage topic, TopicLink link, int distance) {
    int highest =
        topic.partitions().values().stream()
            .mapToInt(one -> one.leaderEpoch)
            .reduce(link.firstEpoch(), Math::max);
    if (highest > MAX_FIRST_EPOCH - distance) {
      throw invalid(
          "%s has used up its leader epochs: copy it to a new topic.".formatted(topic.name()));
    }
    return String.valueOf(highest + distance);
  }

  /** The configs and the new leader epochs must fit into one metadata batch. */
  private void countSwitch(TopicImage topic) {
    if (switchedPartitions + topic.partitions().size() > MetadataDraft.MAX_CHANGES) {
      throw new RejectedException(
          Errors.POLICY_VIOLATION,
          "A request may change %s for up to %d partitions: change fewer topics at once."
              .formatted(TopicLink.STATE, MetadataDraft.MAX_CHANGES));
    }
    switchedPartitions += topic.partitions().size();
  }

  /** Checks a change of one broker's configs or, with an empty name, of the cluster's defaults. */
  void onAlterBroker(
      String broker, Map<String, String> current, Map<String, @Nullable String> proposed) {
    List<String> changed = changedKeys(current, proposed);
    Map<String, String> values = new TreeMap<>();
    proposed.forEach((key, value) -> values.compute(key, (same, none) -> value));
    for (String key : changed) {
      if (values.containsKey(key)) {
        ClusterFeatures.requireLevelOf(image, key);
        if (!broker.isEmpty()) {
          throw invalid(
              key + " cannot be set on one broker: set it on the cluster (entity-default).");
        }
      }
    }
    if (!changed.isEmpty() && broker.isEmpty()) {
      LinkConfig.check(changed, values);
      Map<String, LinkConfig> after = LinkConfig.all(values);
      LinkConfig.all(current).forEach((name, link) -> checkKept(link, after.get(name)));
    }
  }

  private void checkKept(LinkConfig before, @Nullable LinkConfig after) {
    String name = before.name();
    if (after == null) {
      if (usedLinks.contains(name) || hasMirror(name)) {
        throw invalid(
            "The link %s still has mirrors: promote or delete them first.".formatted(name));
      }
      deletedLinks.add(name);
    } else if (!after.clusterId().equals(before.clusterId())) {
      throw invalid(
          "The link %s follows the cluster %s. Create another link for another cluster."
              .formatted(name, before.clusterId()));
    }
  }

  private boolean hasMirror(String link) {
    return image.topics().topicsByName().keySet().stream()
        .map(topic -> LinkConfig.ofTopic(image, topic))
        .anyMatch(one -> one.isMirror() && one.name().equals(link));
  }

  /**
   * Starts new leader epochs if the topic's state in {@code draft} differs from that in {@code
   * before}, so that a leader has one state per epoch.
   */
  static void startEpochs(MetadataImage before, MetadataDraft draft, String name) {
    TopicLink link = LinkConfig.ofTopic(draft.image(), name);
    if (link.state() == LinkConfig.ofTopic(before, name).state()) {
      return;
    }
    TopicImage topic = before.topics().getTopic(name);
    for (int partition : new TreeSet<>(topic.partitions().keySet())) {
      draft.change(new PartitionKey(topic.id(), partition)).raiseEpochTo(link.firstEpoch());
    }
  }

  private static RejectedException invalid(String message) {
    return new RejectedException(Errors.INVALID_CONFIG, message);
  }
}
