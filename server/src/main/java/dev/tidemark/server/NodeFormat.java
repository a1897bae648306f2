package dev.tidemark.server;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ClusterConfig;
import dev.tidemark.config.ListenerAddress;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Randomness;
import dev.tidemark.logdir.InitialVoters;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumBootstrap;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.server.sasl.ScramArguments;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/** Formats a node's log directories, after choosing the cluster id and the initial voters. */
final class NodeFormat {
  private static final String CHOICE =
      "specify how this controller joins: --no-initial-controllers if the cluster exists (after a disk loss, "
          + QuorumBootstrap.SEE_RUNBOOK
          + "); for a new cluster, --initial-controllers ID@HOST:PORT:DIRECTORY_ID,... or --standalone";

  private final BrokerConfig settings;
  private final ClusterConfig cluster;
  private final FormatOptions options;

  private NodeFormat(BrokerConfig settings, FormatOptions options) {
    this.settings = settings;
    this.cluster = settings.cluster();
    this.options = options;
  }

  /**
 * Formats the log directories that are empty.
 *
 * @throws IllegalArgumentException if the options conflict with the configs; the message is one line
 */
  static Formatted run(BrokerConfig settings, List<Directory> folders, FormatOptions options)
      throws IOException {
    return new NodeFormat(settings, options).run(folders);
  }

  private Formatted run(List<Directory> folders) throws IOException {
    InitialVoters voters = voters();
    List<ApiMessageAndVersion> users = users(folders.get(0));
    Randomness randomness = new SecureRandomness();
    String id = options.clusterId();
    boolean already = true;
    List<String> paths = new ArrayList<>();
    for (Directory folder : folders) {
      paths.add(folder.path());
      LogDirIdentity identity = LogDirIdentity.read(folder).orElse(null);
      if (identity == null) {
        already = false;
      } else if (id == null) {
        id = identity.clusterId();
      }
    }
    if (id == null) {
      requireNewCluster(voters);
      id = LogDirectories.newClusterId(randomness);
    } else if (voters instanceof InitialVoters.Itself self
        && LogDirectories.areUnformatted(folders.subList(0, 1))) {
      try (NodeCallers callers = new NodeCallers(settings)) {
        StandaloneFormatCheck.run(
            callers.controllers(),
            id,
            cluster.bootstrapServers().stream()
                .filter(server -> !server.equals(self.address()))
                .toList());
      }
    }
    LogDirectories.format(
        folders, id, settings.nodeId(), voters, users, randomness, SystemClock.INSTANCE);
    return new Formatted(id, List.copyOf(paths), already, users.size());
  }

  /** Returns the initial SCRAM users, which only an initial controller stores, when it is first formatted. */
  private List<ApiMessageAndVersion> users(Directory metadataDir) throws IOException {
    if (options.scram().isEmpty()) {
      return List.of();
    }
    List<ApiMessageAndVersion> users = ScramArguments.parse(options.scram());
    boolean joins =
        options.voters() == FormatOptions.Voters.NONE && cluster.staticVoters().isEmpty();
    return cluster.isController() && !joins && LogDirIdentity.read(metadataDir).isEmpty()
        ? users
        : List.of();
  }

  /** Rejects generating a cluster id for a node that must share its id with other nodes. */
  private static void requireNewCluster(InitialVoters voters) {
    if (voters instanceof InitialVoters.Unknown
        || (voters instanceof InitialVoters.Listed list && list.voters().size() > 1)) {
      throw new IllegalArgumentException(
          "a node of a multi-node cluster needs --cluster-id, the same on every node; 'tidemark random-uuid' generates one");
    }
  }

  private InitialVoters voters() {
    if (options.voters() == FormatOptions.Voters.DEFAULT) {
      return byDefault();
    }
    if (!cluster.isController()) {
      throw new IllegalArgumentException(
          "node %d is only a broker (process.roles), so it names no voters: omit --standalone, --initial-controllers and --no-initial-controllers"
              .formatted(settings.nodeId()));
    }
    if (cluster.isAlone()) {
      if (options.voters() == FormatOptions.Voters.STANDALONE) {
        return new InitialVoters.Alone(settings.texts());
      }
      throw new IllegalArgumentException(
          "node %d has no controller listener, so it is a standalone node: add one to controller.listener.names and listeners"
              .formatted(settings.nodeId()));
    }
    if (!cluster.staticVoters().isEmpty() && options.voters() != FormatOptions.Voters.NONE) {
      throw new IllegalArgumentException(
          "controller.quorum.voters already names the voters: omit --standalone and --initial-controllers");
    }
    return switch (options.voters()) {
      case STANDALONE -> itself();
      case LISTED -> listed();
      case NONE, DEFAULT -> new InitialVoters.Unknown();
    };
  }

  private InitialVoters byDefault() {
    if (cluster.isAlone()) {
      return new InitialVoters.Alone(settings.texts());
    }
    if (!cluster.isController() || !cluster.staticVoters().isEmpty()) {
      return new InitialVoters.Unknown();
    }
    List<QuorumAddress> servers = cluster.bootstrapServers();
    if (servers.isEmpty() || servers.equals(List.of(ownAddress(settings)))) {
      return itself();
    }
    throw new IllegalArgumentException(CHOICE);
  }

  private InitialVoters itself() {
    return new InitialVoters.Itself(cluster.controllerListener(), ownAddress(settings));
  }

  private InitialVoters listed() {
    InitialVoters.Listed list =
        InitialVoters.parse(cluster.controllerListener(), options.initialControllers());
    QuorumVoter self =
        list.voters().stream()
            .filter(voter -> voter.nodeId() == settings.nodeId())
            .findFirst()
            .orElse(null);
    requireSelf(self);
    return list;
  }

  private void requireSelf(@Nullable QuorumVoter self) {
    if (self == null) {
      throw new IllegalArgumentException(
          "--initial-controllers does not name node %d, which is being formatted; use --no-initial-controllers if it joins later"
              .formatted(settings.nodeId()));
    }
  }

  static QuorumAddress ownAddress(BrokerConfig settings) {
    ListenerAddress told = settings.allListeners().advertisedControllers().get(0);
    String host = told.host().isEmpty() ? HostName.ofThisMachine() : told.host();
    if (told.port() == 0) {
      throw new IllegalArgumentException(
          "the controller listener %s has no fixed port, so other nodes could not find this controller: set a port in listeners"
              .formatted(told));
    }
    return new QuorumAddress(host, told.port());
  }
}
