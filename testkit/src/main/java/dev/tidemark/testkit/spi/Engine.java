package dev.tidemark.testkit.spi;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** Starts nodes. Thread-safe. */
public interface Engine {
  /** The implementing class, which has a no-argument constructor. */
  String IMPLEMENTATION = "dev.tidemark.testkit.engine.EmbeddedEngine";

  /** Returns a new cluster id or directory id. */
  String newId();

  /**
   * Starts a node, and returns when it is ready.
   *
   * @param configs the keys of server.properties
   * @param clusterId the cluster id for formatting an empty log directory
   * @param voters the initial voters, {@code ID@HOST:PORT:DIRECTORY_ID,...}; empty for a standalone
   *     node or one that is not a voter
   * @param awaitedBrokers how many brokers the cluster must have before this one serves clients
   * @param onInitProducer called on the broker's thread with the transactional id and client id of
   *     each transactional producer that initializes
   */
  EngineNode start(
      Map<String, String> configs,
      String clusterId,
      String voters,
      int awaitedBrokers,
      BiConsumer<String, String> onInitProducer)
      throws IOException, InterruptedException;

  /**
   * Creates a certificate and users in a directory, unless they already exist there. A node that is
   * started with the returned configs is formatted with those users.
   *
   * @param listeners the names of the SASL_SSL listeners
   * @return the security configs for server.properties
   */
  Map<String, String> secure(Path directory, List<String> users, List<String> listeners)
      throws IOException;

  /** A user's client configs for a directory that {@link #secure} has prepared. */
  Map<String, String> clientConfigs(Path directory, String user);

  /**
   * Reads a file in the format of {@code tidemark apply}.
   *
   * @throws IllegalArgumentException if it cannot be read, or has a mistake
   */
  DeclaredFile readDeclared(Path file);

  /**
   * What Confluent's serializers need to use this registry with a client's SASL login, if it has
   * one.
   */
  Map<String, String> registryConfigs(String url, Map<String, String> clientConfigs);

  /**
   * Returns a function from a key or value to its JSON, which throws {@link
   * IllegalArgumentException} with the reason.
   *
   * @param configs from {@link #registryConfigs}
   */
  Function<byte[], String> schemaDecoder(Map<String, String> configs);

  /** Returns a warning for each key that is neither a Tidemark nor a Kafka config. */
  List<String> unknownKeys(Map<String, String> configs);

  /** Discards the unsynced data in a stopped node's log directory. */
  void losePower(Path dir) throws IOException;

  /** Deletes a directory and its contents. */
  void delete(Path dir) throws IOException;
}
