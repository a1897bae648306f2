package dev.tidemark.metadata;

import static java.util.Objects.requireNonNull;

import com.google.re2j.PatternSyntaxException;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.protocol.request.RegexLimit;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.ConfigurationImage;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * A link to a source cluster, stored as the cluster's default broker configs {@code
 * tidemark.link.NAME.*}. The source's addresses and the credentials are not among them.
 *
 * @param clusterId the source's cluster id
 * @param topics the RE2 pattern of the topics to mirror
 * @param groups the pattern of the groups whose offsets follow; empty for none
 * @param bytesPerSecond the limit per broker; 0 pauses the link
 * @param epochMargin how far a mirror raises its leader epoch above the source's
 */
public record LinkConfig(
    String name,
    String clusterId,
    String topics,
    String groups,
    long bytesPerSecond,
    long syncIntervalMs,
    int epochMargin) {
  public static final String CLUSTER_ID = "cluster.id";
  public static final String TOPICS = "topics";
  public static final String GROUPS = "groups";
  public static final String RATE = "rate";
  public static final String SYNC_INTERVAL_MS = "sync.interval.ms";
  public static final String EPOCH_MARGIN = "epoch.margin";

  /** Followed by a promoted topic that was deleted. The value is the id of the source's topic. */
  public static final String DELETED = "deleted.";

  /** Followed by a topic whose group offsets were not compared since its forced promotion. */
  public static final String FORCED = "forced.";

  /** The highest leader epoch that a mirror may request. It leaves room for a promotion. */
  public static final int MAX_EPOCH = 2_000_000_000;

  private static final String PREFIX = TopicLink.NAME + ".";
  private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");

  /** The name is also that of a file, on systems that may ignore case. */
  private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9_-]{0,63}");

  private static final ConfigDef KEYS =
      new ConfigDef()
          .define(
              CLUSTER_ID,
              ConfigDef.Type.STRING,
              ConfigDef.NO_DEFAULT_VALUE,
              new ConfigDef.NonEmptyString(),
              ConfigDef.Importance.HIGH,
              "The id of the source cluster. It cannot be changed.")
          .define(
              TOPICS,
              ConfigDef.Type.STRING,
              "",
              ConfigDef.Importance.HIGH,
              "The RE2 pattern of the topics to mirror.")
          .define(
              GROUPS,
              ConfigDef.Type.STRING,
              "",
              ConfigDef.Importance.MEDIUM,
              "The RE2 pattern of the consumer groups whose offsets follow the source's.")
          .define(
              RATE,
              ConfigDef.Type.LONG,
              Long.MAX_VALUE,
              ConfigDef.Range.atLeast(0),
              ConfigDef.Importance.MEDIUM,
              "How many bytes per second each broker may fetch from the source. 0 pauses the link.")
          .define(
              SYNC_INTERVAL_MS,
              ConfigDef.Type.LONG,
              5_000L,
              ConfigDef.Range.atLeast(100),
              ConfigDef.Importance.LOW,
              "How often topics, partitions, configs and group offsets are copied.")
          .define(
              EPOCH_MARGIN,
              ConfigDef.Type.INT,
              1_000,
              ConfigDef.Range.between(1, 1_000),
              ConfigDef.Importance.LOW,
              "How far a mirror raises its leader epoch above the source's.");

  /** The full name of one of a link's configs. */
  public static String key(String link, String suffix) {
    return PREFIX + link + "." + suffix;
  }

  /** The full names of all configs that a link can have, apart from those about one topic. */
  public static List<String> keys(String link) {
    return KEYS.names().stream().map(suffix -> key(link, suffix)).toList();
  }

  public static boolean isValidName(String link) {
    return NAME.matcher(link).matches();
  }

  /** The definition of a link's config under its full name; null if it is not one. */
  static @Nullable ConfigKey find(String key) {
    if (isAboutTopic(key)) {
      return new ConfigDef()
          .define(
              key,
              ConfigDef.Type.STRING,
              "",
              ConfigDef.Importance.LOW,
              key.startsWith(key(requireNonNull(linkOf(key)), DELETED))
                  ? "The id of a source's topic that is not mirrored again, since it was deleted here after its promotion."
                  : "Set from a topic's forced promotion until its group offsets are compared with the source's.")
          .configKeys()
          .get(key);
    }
    String link = linkOf(key);
    ConfigKey known =
        link == null ? null : KEYS.configKeys().get(key.substring(key(link, "").length()));
    return known == null
        ? null
        : new ConfigDef()
            .define(
                key,
                known.type,
                known.defaultValue,
                known.validator,
                known.importance,
                known.documentation)
            .configKeys()
            .get(key);
  }

  private static boolean isAboutTopic(String key) {
    String link = linkOf(key);
    return link != null
        && (key.startsWith(key(link, DELETED)) || key.startsWith(key(link, FORCED)));
  }

  private static @Nullable String linkOf(String key) {
    int end = key.startsWith(PREFIX) ? key.indexOf('.', PREFIX.length()) : -1;
    return end < 0 ? null : key.substring(PREFIX.length(), end);
  }

  /** The cluster's links by name. */
  public static SortedMap<String, LinkConfig> all(MetadataImage image) {
    return all(image.configs().configMapForResource(CLUSTER));
  }

  /**
   * The links in the cluster's default broker configs, by name. An earlier release stored any
   * unknown key without checking it, so keys that make no valid link are skipped.
   */
  public static SortedMap<String, LinkConfig> all(Map<String, String> defaults) {
    SortedMap<String, LinkConfig> links = new TreeMap<>();
    for (String link : namesIn(defaults.keySet())) {
      try {
        links.put(link, parse(link, defaults));
      } catch (ConfigException e) {
        // Setting any of this link's configs reports the error.
      }
    }
    return links;
  }

  private static Set<String> namesIn(Collection<String> keys) {
    Set<String> names = new TreeSet<>();
    keys.stream()
        .filter(key -> !isAboutTopic(key))
        .map(LinkConfig::linkOf)
        .filter(Objects::nonNull)
        .forEach(names::add);
    return names;
  }

  private static LinkConfig parse(String link, Map<String, String> defaults) {
    if (!isValidName(link)) {
      throw new ConfigException(
          "Its name must have 1 to 64 lower-case letters, digits, '-' or '_', and start with a letter or digit.");
    }
    Map<String, String> own = new TreeMap<>();
    for (String suffix : KEYS.names()) {
      String value = defaults.get(key(link, suffix));
      if (value != null) {
        own.put(suffix, value);
      }
    }
    Map<String, Object> values = KEYS.parse(own);
    return new LinkConfig(
        link,
        (String) requireNonNull(values.get(CLUSTER_ID)),
        (String) requireNonNull(values.get(TOPICS)),
        (String) requireNonNull(values.get(GROUPS)),
        (Long) requireNonNull(values.get(RATE)),
        (Long) requireNonNull(values.get(SYNC_INTERVAL_MS)),
        (Integer) requireNonNull(values.get(EPOCH_MARGIN)));
  }

  /** Validates the links to which the changed keys belong. Throws {@link RejectedException}. */
  public static void check(Collection<String> changedKeys, Map<String, String> proposed) {
    for (String key : changedKeys) {
      if (proposed.containsKey(key) && find(key) == null) {
        throw new RejectedException(
            Errors.INVALID_CONFIG,
            "Unknown link config name: %s. A link's configs are %sNAME. followed by %s."
                .formatted(key, PREFIX, String.join(", ", KEYS.names())));
      }
    }
    Set<String> remaining = namesIn(proposed.keySet());
    for (String name : namesIn(changedKeys)) {
      try {
        if (remaining.contains(name)) {
          LinkConfig link = parse(name, proposed);
          var unused = compile(link.topics);
          unused = compile(link.groups);
        }
      } catch (ConfigException | InvalidRegularExpression | PatternSyntaxException e) {
        throw new RejectedException(
            Errors.INVALID_CONFIG, "The link %s is invalid: %s".formatted(name, e.getMessage()));
      }
    }
  }

  /** Compiles the pattern of a link's topics or groups, which must match a whole name. */
  public static Predicate<String> compile(String regex) {
    RegexLimit _ = RegexLimit.check(regex);
    return com.google.re2j.Pattern.compile(regex)::matches;
  }

  /** A topic's part in a link under {@code image}. */
  public static TopicLink ofTopic(MetadataImage image, String topic) {
    ConfigurationImage own =
        image.configs().resourceData().get(new ConfigResource(ConfigResource.Type.TOPIC, topic));
    return own == null ? TopicLink.NONE : TopicLink.of(own.data());
  }
}
