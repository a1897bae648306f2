package dev.tidemark.server.join;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.env.Directory;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.metadata.RandomIds;
import dev.tidemark.quorum.KnownControllers;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumBootstrap;
import dev.tidemark.server.SecureRandomness;
import dev.tidemark.server.fs.FileDirectory;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Formats an empty node for the cluster that tidemark.form or tidemark.join leads to. */
public final class NodeJoin {
  private NodeJoin() {}

  /** Opens the controller listener of a node that is not formatted yet. */
  @FunctionalInterface
  public interface Listening {
    Closeable open(Founder founder) throws IOException, InterruptedException;
  }

  /** Whether the node has yet to form or join its cluster. */
  public static boolean isPending(BrokerConfig config) throws IOException {
    Directory first = firstLogDir(config);
    return config.cluster().join().isEnabled()
        && (!first.exists(LogDirIdentity.FILE) || first.exists(LogDirIdentity.JOINING_FILE));
  }

  static Directory firstLogDir(BrokerConfig config) {
    return new FileDirectory(Path.of(config.logDirs().get(0)));
  }

  /**
   * Blocks until the locked log directories are formatted. Nothing is written before the node has
   * been admitted.
   *
   * @param users the first SCRAM users, in case this node forms the cluster
   */
  public static void run(
      BrokerConfig config,
      List<Directory> logDirs,
      List<ApiMessageAndVersion> users,
      Listening listening)
      throws IOException, InterruptedException {
    Optional<Assignment> unfinished = Assignment.readUnfinished(logDirs.get(0));
    Assignment assignment =
        unfinished.isPresent()
            ? unfinished.get()
            : search(config, keptDirectories(config, logDirs), listening);
    assignment.format(config, logDirs, users);
  }

  private static List<LogDirIdentity> keptDirectories(BrokerConfig config, List<Directory> logDirs)
      throws IOException {
    List<Directory> formatted = new ArrayList<>();
    for (Directory logDir : logDirs) {
      LogDirIdentity.requireNoInterruptedRestore(logDir);
      if (logDir.exists(LogDirIdentity.FILE)) {
        formatted.add(logDir);
      } else {
        LogDirIdentity.requireEmpty(logDir);
      }
    }
    LogDirectories.requireMetadataLog(logDirs, true);
    return LogDirectories.load(formatted, config.nodeId());
  }

  private static Assignment search(
      BrokerConfig config, List<LogDirIdentity> kept, Listening listening)
      throws IOException, InterruptedException {
    Founder founder = new Founder(config, RandomIds.next(new SecureRandomness()));
    try (PeerCalls calls = new PeerCalls(config)) {
      ClusterSearch search = new ClusterSearch(config, calls, founder, kept);
      // Also on a node that only joins: a port in use or a bad key store then costs no node id.
      Closeable listener = config.cluster().isController() ? listening.open(founder) : () -> {};
      try (listener) {
        return search.run();
      }
    }
  }

  /**
   * Makes sure that a formatted node has controllers to call. It has stored none if it was
   * formatted by hand or restored.
   *
   * @throws IOException if it was formatted for another cluster than that of its peers
   */
  public static void findControllers(BrokerConfig config) throws IOException {
    try (ListedPeers peers = new ListedPeers(config)) {
      peers.requireNoEarlierConflict();
      findControllers(config, peers);
    }
  }

  private static void findControllers(BrokerConfig config, ListedPeers peers) throws IOException {
    Directory first = firstLogDir(config);
    KnownControllers known = new KnownControllers(first, config.cluster().controllerListener());
    if (!known.read().isEmpty() || !config.cluster().bootstrapServers().isEmpty()) {
      return;
    }
    Optional<List<QuorumAddress>> controllers = peers.controllers();
    if (controllers.isPresent()) {
      known.write(controllers.get());
      return;
    }
    // 'format' has made such a node the only voter of a cluster of its own.
    boolean needsOthers = !config.cluster().join().peers().isEmpty() || peers.toJoin().size() > 1;
    if (needsOthers && QuorumBootstrap.isUnstarted(first)) {
      throw new JoinRejectedException(
          "%s was formatted by hand, and no peer confirms its cluster. It has never run: empty it, and start without 'tidemark format'"
              .formatted(first.path()));
    }
  }
}
