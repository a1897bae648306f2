package dev.tidemark.server.node;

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
import dev.tidemark.server.NodeAddresses;
import dev.tidemark.server.SecureRandomness;
import dev.tidemark.server.SystemClock;
import dev.tidemark.server.call.NodeCallers;
import dev.tidemark.server.sasl.ScramArguments;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/** Formats a node's log directories, after choosing the cluster id and the initial voters. */
final class NodeFormat {
  /**
   * What manuals and unexpanded scripts have in place of an id. As in Kafka, any other text is
   * valid.
   */
  private static final Pattern PLACEHOLDER = Pattern.compile("CLUSTER([-_]ID)?|ID|<.*>|\\$.*");

  private static final String MISSING_VOTERS_OPTION =
      "specify how this controller joins: --no-initial-controllers if the cluster exists (after a disk loss, "
          + QuorumBootstrap.SEE_RUNBOOK
          + "); for a new cluster, --initial-controllers ID@HOST:PORT:DIRECTORY_ID,... or --standalone";

  private final BrokerConfig config;
  private final ClusterConfig cluster;
  private final FormatOptions options;

  private NodeFormat(BrokerConfig config, FormatOptions options) {
    this.config = config;
    this.cluster = config.cluster();
    this.options = options;
  }

  /**
   * Formats the log directories that are empty.
   *
   * @throws IllegalArgumentException if the options conflict with the configs; the message is one
   *     line
   */
  static FormatResult run(BrokerConfig config, List<Directory> logDirs, FormatOptions options)
      throws IOException {
    return new NodeFormat(config, options).run(logDirs);
  }

  private FormatResult run(List<Directory> logDirs) throws IOException {
    InitialVoters voters = voters();
    List<ApiMessageAndVersion> users = users(logDirs.get(0));
    Randomness randomness = new SecureRandomness();
    String id = options.clusterId();
    boolean alreadyFormatted = true;
    List<String> paths = new ArrayList<>();
    for (Directory logDir : logDirs) {
      paths.add(logDir.path());
      LogDirIdentity identity = LogDirIdentity.read(logDir).orElse(null);
      if (identity == null) {
        alreadyFormatted = false;
      } else if (id == null) {
        id = identity.clusterId();
      }
    }
    if (id != null && PLACEHOLDER.matcher(id).matches() && LogDirectories.areUnformatted(logDirs)) {
      throw new IllegalArgumentException(
          "the cluster id '%s' is a placeholder; 'tidemark cluster-id' prints the id of a running cluster, and 'tidemark random-uuid' generates a new one"
              .formatted(id));
    }
    if (id == null) {
      requireNewCluster(voters);
      id = LogDirectories.newClusterId(randomness);
    } else if (voters instanceof InitialVoters.SelfOnly self
        && LogDirectories.areUnformatted(logDirs.subList(0, 1))) {
      try (NodeCallers callers = new NodeCallers(config)) {
        StandaloneFormatCheck.run(
            callers.controllers(),
            id,
            cluster.bootstrapServers().stream()
                .filter(server -> !server.equals(self.address()))
                .toList());
      }
    }
    LogDirectories.format(
        logDirs, id, config.nodeId(), voters, users, randomness, SystemClock.INSTANCE);
    return new FormatResult(id, List.copyOf(paths), alreadyFormatted, users.size());
  }

  /**
   * Returns the initial SCRAM users to store. Only an initial controller stores them, and only when
   * it is first formatted.
   */
  private List<ApiMessageAndVersion> users(Directory metadataDir) throws IOException {
    if (options.scram().isEmpty()) {
      return List.of();
    }
    List<ApiMessageAndVersion> users = ScramArguments.parse(options.scram());
    return options.makesInitialVoter(cluster) && LogDirIdentity.read(metadataDir).isEmpty()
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
      return defaultVoters();
    }
    if (!cluster.isController()) {
      throw new IllegalArgumentException(
          "node %d is only a broker (process.roles), so it names no voters: omit --standalone, --initial-controllers and --no-initial-controllers"
              .formatted(config.nodeId()));
    }
    if (cluster.isStandalone()) {
      if (options.voters() == FormatOptions.Voters.STANDALONE) {
        return new InitialVoters.Standalone(config.texts());
      }
      throw new IllegalArgumentException(
          "node %d has no controller listener, so it is a standalone node: add one to controller.listener.names and listeners"
              .formatted(config.nodeId()));
    }
    if (!cluster.staticVoters().isEmpty() && options.voters() != FormatOptions.Voters.NONE) {
      throw new IllegalArgumentException(
          "controller.quorum.voters already names the voters: omit --standalone and --initial-controllers");
    }
    return switch (options.voters()) {
      case STANDALONE -> selfOnly();
      case LISTED -> listed();
      case NONE, DEFAULT -> new InitialVoters.Unknown();
    };
  }

  private InitialVoters defaultVoters() {
    if (cluster.isStandalone()) {
      return new InitialVoters.Standalone(config.texts());
    }
    if (!cluster.isController()
        || !cluster.staticVoters().isEmpty()
        || cluster.join().isEnabled()) {
      return new InitialVoters.Unknown();
    }
    List<QuorumAddress> servers = cluster.bootstrapServers();
    if (servers.isEmpty() || servers.equals(List.of(ownAddress(config)))) {
      return selfOnly();
    }
    throw new IllegalArgumentException(MISSING_VOTERS_OPTION);
  }

  private InitialVoters selfOnly() {
    return new InitialVoters.SelfOnly(cluster.controllerListener(), ownAddress(config));
  }

  private InitialVoters listed() {
    InitialVoters.Listed list =
        InitialVoters.parse(cluster.controllerListener(), options.initialControllers());
    QuorumVoter self =
        list.voters().stream()
            .filter(voter -> voter.nodeId() == config.nodeId())
            .findFirst()
            .orElse(null);
    requireSelf(self);
    return list;
  }

  private void requireSelf(@Nullable QuorumVoter self) {
    if (self == null) {
      throw new IllegalArgumentException(
          "--initial-controllers does not name node %d, which is being formatted; use --no-initial-controllers if it joins later"
              .formatted(config.nodeId()));
    }
  }

  static QuorumAddress ownAddress(BrokerConfig config) {
    ListenerAddress advertised = new NodeAddresses(config).controller().orElseThrow();
    if (advertised.port() == 0) {
      throw new IllegalArgumentException(
          "the controller listener %s has no fixed port, so other nodes could not find this controller: set a port in listeners"
              .formatted(advertised));
    }
    return new QuorumAddress(advertised.host(), advertised.port());
  }
}
