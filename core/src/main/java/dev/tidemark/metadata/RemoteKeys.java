package dev.tidemark.metadata;

import dev.tidemark.env.ObjectStores;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * The cluster configs that name the bucket of tiered storage. They also work in server.properties.
 * Credentials are only there, so that no client can make a broker read a file.
 */
public final class RemoteKeys {
  public static final String URL = "tidemark.remote.url";
  public static final String ENDPOINT = "tidemark.remote.endpoint";
  public static final String REGION = "tidemark.remote.region";

  /** A new random value asks the cluster, once, to become the bucket's owner. */
  public static final String CLAIM = "tidemark.remote.claim";

  public static final String URL_PATTERN = "s3://[\\w.-]+(/\\S*)?";
  public static final String ENDPOINT_PATTERN = "https?://[^/@\\s]+/?";
  public static final String REGION_PATTERN = "[A-Za-z0-9][A-Za-z0-9-]*";

  static final Map<String, ConfigKey> KEYS =
      new ConfigDef()
          .define(
              URL,
              ConfigDef.Type.STRING,
              null,
              matching(URL_PATTERN, "s3://BUCKET/PREFIX"),
              Importance.MEDIUM,
              "The bucket and prefix in which tiered topics keep their history.")
          .define(
              ENDPOINT,
              ConfigDef.Type.STRING,
              null,
              matching(ENDPOINT_PATTERN, "https://HOST:PORT"),
              Importance.MEDIUM,
              "The server of the bucket, unless it is in Amazon S3.")
          .define(
              REGION,
              ConfigDef.Type.STRING,
              null,
              matching(REGION_PATTERN, "eu-west-1"),
              Importance.MEDIUM,
              "The region of the bucket, which Amazon S3 needs.")
          .define(
              CLAIM,
              ConfigDef.Type.STRING,
              null,
              matching("[A-Za-z0-9_-]{8,64}", "the value that 'tidemark remote claim' sets"),
              Importance.LOW,
              "The last request of 'tidemark remote claim'.")
          .configKeys();

  private RemoteKeys() {}

  private static ConfigDef.Validator matching(String pattern, String form) {
    return ConfigDef.LambdaValidator.with(
        (name, value) -> {
          if (value != null && !value.toString().matches(pattern)) {
            throw new ConfigException(name, value, "it must look like " + form);
          }
        },
        () -> form);
  }

  public static boolean isRemoteKey(String key) {
    return KEYS.containsKey(key);
  }

  /** Null if no bucket is named. */
  public static ObjectStores.@Nullable Location location(
      EffectiveConfigs configs, MetadataImage image) {
    String url = valueOf(configs, image, URL);
    return url.isEmpty()
        ? null
        : new ObjectStores.Location(
            url, valueOf(configs, image, ENDPOINT), valueOf(configs, image, REGION));
  }

  /** The last request to claim the bucket; empty for none. */
  public static String claim(MetadataImage image) {
    return image
        .configs()
        .configMapForResource(new ConfigResource(ConfigResource.Type.BROKER, ""))
        .getOrDefault(CLAIM, "")
        .trim();
  }

  private static String valueOf(EffectiveConfigs configs, MetadataImage image, String key) {
    List<EffectiveConfigs.Level> levels = configs.ofBroker(image, key);
    return levels.isEmpty() ? "" : levels.get(0).value();
  }

  /**
   * Rejects one of these keys on a single broker, and the keys that work only in the file. The
   * cluster's name is empty.
   */
  static void checkResource(String name, String key) {
    if (key.startsWith("tidemark.remote.") && !KEYS.containsKey(key)) {
      throw new RejectedException(
          Errors.INVALID_CONFIG,
          key
              + " cannot be set here: set it in server.properties of every node, and restart them.");
    }
    if (KEYS.containsKey(key) && !name.isEmpty()) {
      throw new RejectedException(
          Errors.INVALID_CONFIG,
          key + " cannot be set on one broker: set it on the cluster (entity-default).");
    }
  }
}
