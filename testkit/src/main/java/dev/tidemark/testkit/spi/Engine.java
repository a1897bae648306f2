package dev.tidemark.testkit.spi;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Starts nodes. Any thread may use it. */
public interface Engine {
  /** The name of the class that is one, with a constructor without parameters. */
  String IMPLEMENTATION = "dev.tidemark.testkit.engine.EmbeddedEngine";

  /** A new id, for a cluster or for a controller's data folder. */
  String newId();

  /**
   * Starts a node; returns when it serves.
   *
   * @param settings keys of server.properties
   * @param clusterId the cluster of an empty data folder
   * @param voters who votes first, {@code ID@HOST:PORT:DIRECTORY_ID,...}; empty: the lone
   *     controller
   * @param onInitProducer hears the transactional id and client id of each transactional producer
   *     that starts, on the broker's thread
   */
  EngineNode start(
      Map<String, String> settings,
      String clusterId,
      String voters,
      BiConsumer<String, String> onInitProducer)
      throws IOException, InterruptedException;

  /**
   * Creates a certificate and users in a directory, unless it has them. Nodes whose settings
   * include the result are formatted with those users.
   *
   * @param listeners the names of the SASL_SSL listeners
   * @return keys of server.properties
   */
  Map<String, String> secure(Path directory, List<String> users, List<String> listeners)
      throws IOException;

  /** A user's client configs for a directory that {@link #secure} has prepared. */
  Map<String, String> clientConfigs(Path directory, String user);

  /** One warning for each key that neither Tidemark nor Kafka has. */
  List<String> unknownKeys(Map<String, String> settings);

  /** What a node that has ended had not synced in its data folder is gone. */
  void losePower(Path folder) throws IOException;

  /** Deletes a folder with all it holds. */
  void delete(Path folder) throws IOException;
}
