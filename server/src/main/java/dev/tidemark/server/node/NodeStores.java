package dev.tidemark.server.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ConfigDefinition;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.RemoteConfigs;
import dev.tidemark.server.s3.S3Caller;
import dev.tidemark.server.s3.S3Settings;
import dev.tidemark.server.s3.S3SetupException;
import dev.tidemark.server.s3.S3Stores;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Sets up the client for the bucket of tiered storage from server.properties. */
final class NodeStores {
  private NodeStores() {}

  /**
   * Rejects only malformed configs. A missing file or a store that is down must not keep a broker
   * from serving its local records.
   */
  static S3Stores of(BrokerConfig config) {
    try {
      return new S3Stores(
          new S3Settings(
              S3Caller.BROKER,
              null,
              null,
              config.find(RemoteConfigs.CREDENTIALS),
              path(config, RemoteConfigs.KEY_FILE),
              path(config, RemoteConfigs.CA_FILE),
              config.find(RemoteConfigs.ENCRYPTION),
              text(config, RemoteConfigs.KMS_KEY)),
          S3Settings.environment());
    } catch (S3SetupException e) {
      throw new InvalidConfigException("Invalid config: " + e.getMessage() + ".");
    }
  }

  private static @Nullable String text(BrokerConfig config, ConfigDefinition<String> key) {
    String value = config.find(key);
    return value == null || value.isEmpty() ? null : value;
  }

  private static @Nullable Path path(BrokerConfig config, ConfigDefinition<String> key) {
    String value = text(config, key);
    if (value == null) {
      return null;
    }
    try {
      return Path.of(value);
    } catch (InvalidPathException e) {
      throw InvalidConfigException.of(key.name(), value, "must be the path of a file");
    }
  }
}
