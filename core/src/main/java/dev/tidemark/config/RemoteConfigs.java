package dev.tidemark.config;

import dev.tidemark.metadata.RemoteKeys;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The broker configs of tiered storage. */
public final class RemoteConfigs {
  public static final ConfigDefinition<Long> TASK_INTERVAL_MS =
      ConfigDefinition.ofLong("remote.log.manager.task.interval.ms", 30_000L, 1);
  public static final ConfigDefinition<Integer> OBJECT_BYTES =
      ConfigDefinition.ofInt("tidemark.remote.object.bytes", 64 << 20, 1024, 1 << 30);
  public static final ConfigDefinition<Long> CACHE_BYTES =
      ConfigDefinition.ofLong("tidemark.remote.cache.bytes", -1L, -1);
  public static final ConfigDefinition<Long> DELETE_DELAY_MS =
      ConfigDefinition.ofLong("tidemark.remote.delete.delay.ms", 3_600_000L, 0);

  /** Without it, {@code file} if there is a key file, and otherwise {@code env}. */
  public static final ConfigDefinition<String> CREDENTIALS =
      ConfigDefinition.ofChoice(
          "tidemark.remote.credentials",
          null,
          "env",
          "file",
          "web-identity",
          "container",
          "instance");

  public static final ConfigDefinition<String> KEY_FILE =
      ConfigDefinition.ofText("tidemark.remote.key.file", null);
  public static final ConfigDefinition<String> CA_FILE =
      ConfigDefinition.ofText("tidemark.remote.ca.file", null);
  public static final ConfigDefinition<String> ENCRYPTION =
      ConfigDefinition.ofChoice("tidemark.remote.encryption", null, "none", "AES256", "aws:kms");
  public static final ConfigDefinition<String> KMS_KEY =
      ConfigDefinition.ofText("tidemark.remote.kms.key", null);

  /** Kafka's switch. Tiered storage needs only a bucket. */
  static final String KAFKA_SWITCH = "remote.log.storage.system.enable";

  static final List<ConfigDefinition<?>> ALL =
      List.of(
          matching(RemoteKeys.URL, RemoteKeys.URL_PATTERN, "URL such as s3://BUCKET/PREFIX"),
          matching(
              RemoteKeys.ENDPOINT, RemoteKeys.ENDPOINT_PATTERN, "URL such as https://HOST:PORT"),
          matching(RemoteKeys.REGION, RemoteKeys.REGION_PATTERN, "name such as eu-west-1"),
          CREDENTIALS,
          KEY_FILE,
          CA_FILE,
          ENCRYPTION,
          KMS_KEY,
          ConfigDefinition.ofLong("log.local.retention.ms", -2L, -2),
          ConfigDefinition.ofLong("log.local.retention.bytes", -2L, -2),
          ConfigDefinition.ofLong("log.remote.copy.lag.ms", 0L, -1),
          ConfigDefinition.ofLong("log.remote.copy.lag.bytes", -1L, -1),
          TASK_INTERVAL_MS,
          OBJECT_BYTES,
          CACHE_BYTES,
          DELETE_DELAY_MS);

  private RemoteConfigs() {}

  /** An empty value counts as none, as templates write it. */
  private static ConfigDefinition<String> matching(String name, String pattern, String form) {
    return new ConfigDefinition<>(
        name,
        null,
        text -> {
          if (!text.isEmpty() && !text.matches(pattern)) {
            throw new IllegalArgumentException();
          }
          return text;
        },
        "must be a " + form);
  }

  /** Whether the key sets up one of Kafka's plugins for tiered storage. */
  static boolean isForPlugin(String name) {
    return Stream.of(
            "remote.log.storage.manager.", "remote.log.metadata.", "rsm.config.", "rlmm.config.")
        .anyMatch(name::startsWith);
  }

  /** The warning for a file that was written for Kafka's tiered storage; null if none is due. */
  static @Nullable String warning(Map<String, String> properties) {
    List<String> plugins =
        properties.keySet().stream().filter(RemoteConfigs::isForPlugin).sorted().toList();
    boolean isOn = Boolean.parseBoolean(properties.getOrDefault(KAFKA_SWITCH, "").trim());
    boolean lacksBucket = properties.getOrDefault(RemoteKeys.URL, "").isBlank();
    if (plugins.isEmpty() && !(isOn && lacksBucket)) {
      return null;
    }
    return "Tiered storage is built in"
        + (plugins.isEmpty()
            ? "."
            : " and loads no plugin, so these keys are ignored: %s."
                .formatted(String.join(", ", plugins)))
        + (lacksBucket
            ? " Unless the cluster names a bucket already, set %s=s3://BUCKET/PREFIX; see docs/run/tiered-storage.md."
                .formatted(RemoteKeys.URL)
            : "");
  }
}
