package dev.tidemark.protocol;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A topic's part in a link between two clusters, as its configs state it. See docs/run/links.md.
 *
 * @param name the link that the topic follows or has followed; empty if there is none
 * @param origins the id of the source's topic, then that topic's own origins. The id is zero if the
 *     source has no topic ids
 * @param firstEpoch the leader epoch in which the topic was last promoted or turned into a mirror,
 *     and at least about its source's; else 0. Batches of lower epochs come from the cluster that
 *     took writes before
 */
public record TopicLink(String name, State state, List<Uuid> origins, int firstEpoch) {
  public static final String NAME = "tidemark.link";
  public static final String STATE = "tidemark.link.state";
  public static final String ORIGIN = "tidemark.link.origin";
  public static final String FIRST_EPOCH = "tidemark.link.first.epoch";
  public static final List<String> KEYS = List.of(NAME, STATE, ORIGIN, FIRST_EPOCH);

  /**
   * How far a promotion raises the leader epochs. Logs are read by this value, so it is part of
   * their format.
   */
  public static final int PROMOTION_EPOCHS = 100_000;

  /** An ordinary topic. */
  public static final TopicLink NONE = new TopicLink("", State.WRITABLE, List.of(), 0);

  /** Where a topic's records come from. */
  public enum State {
    /** From the link's source. */
    MIRROR,
    /** From producers. */
    WRITABLE,
    /** From nowhere, except that open transactions can still end. */
    FENCED;

    /** The value of {@link TopicLink#STATE}. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Reads a topic's configs. Throws {@link IllegalArgumentException} for an invalid value. */
  public static TopicLink of(Map<String, ? extends @Nullable String> configs) {
    String state = text(configs, STATE);
    String epoch = text(configs, FIRST_EPOCH);
    String origin = text(configs, ORIGIN);
    if (state.isEmpty()) {
      return NONE;
    }
    return new TopicLink(
        text(configs, NAME),
        State.valueOf(state.toUpperCase(Locale.ROOT)),
        origin.isEmpty()
            ? List.of()
            : Arrays.stream(origin.split(",", -1)).map(id -> Uuid.fromString(id.trim())).toList(),
        epoch.isEmpty() ? 0 : Integer.parseInt(epoch));
  }

  private static String text(Map<String, ? extends @Nullable String> configs, String key) {
    String value = configs.get(key);
    return value == null ? "" : value.trim();
  }

  /** Whether a topic or broker config belongs to links. Setting one needs Alter on the cluster. */
  public static boolean isLinkKey(String key) {
    return key.equals(NAME) || key.startsWith(NAME + ".");
  }

  /**
   * The configs that make a topic of another cluster a mirror of this one, which has {@code
   * topicId}.
   */
  public Map<String, String> mirrorConfigs(String link, Uuid topicId) {
    String all =
        Stream.concat(Stream.of(topicId), origins.stream())
            .distinct()
            .map(Uuid::toString)
            .collect(Collectors.joining(","));
    Map<String, String> configs = new TreeMap<>();
    configs.put(NAME, link);
    configs.put(STATE, State.MIRROR.word());
    configs.put(ORIGIN, all);
    if (firstEpoch > 0) {
      configs.put(FIRST_EPOCH, String.valueOf(firstEpoch - 1)); // a reversal adds 1
    }
    return configs;
  }

  public boolean isMirror() {
    return state == State.MIRROR;
  }

  /** Whether the topic was a mirror, and no longer is one. */
  public boolean isPromoted() {
    return !isMirror() && firstEpoch > 0;
  }
}
