package dev.tidemark.config;

import static java.util.Objects.requireNonNull;

import dev.tidemark.metadata.BrokerControlConfig;
import dev.tidemark.quorum.ListedControllers;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumTimeouts;
import dev.tidemark.quorum.QuorumVoter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/** The configs that concern a node's role in its cluster. Times are in milliseconds. */
public final class ClusterConfig {
  /** The longest that the leader of the metadata log lets a fetch wait for records. */
  private static final int MAX_FETCH_WAIT_MS = 300;

  private static final String ON = "on";
  private static final long MS_PER_SECOND = 1000;

  private final BrokerConfig config;

  ClusterConfig(BrokerConfig config) {
    this.config = config;
  }

  public boolean isBroker() {
    return config.get(SupportedConfigs.PROCESS_ROLES).contains("broker");
  }

  public boolean isController() {
    return config.get(SupportedConfigs.PROCESS_ROLES).contains("controller");
  }

  /**
   * True for a combined node without a controller listener, which is therefore the whole cluster.
   */
  public boolean isStandalone() {
    return isBroker() && isController() && config.allListeners().controllers().isEmpty();
  }

  /** The name of the controller listener; empty on a standalone node. */
  public String controllerListener() {
    return config.allListeners().controllerName();
  }

  /** The name of the inter-broker listener; empty on a controller-only node. */
  public String interBrokerListener() {
    return config.allListeners().interBrokerName();
  }

  /**
   * The addresses through which to discover the quorum; may be empty if this node is the only
   * voter.
   */
  public List<QuorumAddress> bootstrapServers() {
    if (config.get(SupportedConfigs.CONTROLLER_QUORUM_BOOTSTRAP_SERVERS).isEmpty()) {
      return staticVoters().stream().map(voter -> requireNonNull(voter.address())).toList();
    }
    return config.get(SupportedConfigs.CONTROLLER_QUORUM_BOOTSTRAP_SERVERS).stream()
        .map(HostPort::parse)
        .map(server -> new QuorumAddress(server.host(), server.port()))
        .toList();
  }

  /** controller.quorum.voters, without directory ids; empty if it names no other node. */
  public List<QuorumVoter> staticVoters() {
    List<QuorumVoter> voters = new ArrayList<>();
    StaticVoters.parse(config.get(SupportedConfigs.CONTROLLER_QUORUM_VOTERS))
        .forEach((id, address) ->
            voters.add(
                new QuorumVoter(
                    id, Uuid.ZERO_UUID, new QuorumAddress(address.host(), address.port()))));
    return voters.stream().allMatch(voter -> voter.nodeId() == config.nodeId())
        ? List.of()
        : voters;
  }

  /** The controllers according to the configs. Those of {@link #join} may be any nodes. */
  public ListedControllers listedControllers() {
    JoinConfig join = join();
    List<QuorumAddress> voters =
        staticVoters().stream().map(voter -> requireNonNull(voter.address())).toList();
    return new ListedControllers(
        bootstrapServers(),
        Stream.of(voters, join.founders(), join.peers())
            .flatMap(List::stream)
            .map(QuorumAddress::host)
            .toList());
  }

  /** Whether any config lists nodes of the cluster, apart from this node as the only voter. */
  public boolean listsPeers() {
    return join().isEnabled() || !bootstrapServers().isEmpty();
  }

  public JoinConfig join() {
    return JoinConfig.parse(config::get);
  }

  public QuorumTimeouts quorumTimeouts() {
    int fetchTimeoutMs = config.get(SupportedConfigs.CONTROLLER_QUORUM_FETCH_TIMEOUT_MS);
    return new QuorumTimeouts(
        config.get(SupportedConfigs.CONTROLLER_QUORUM_ELECTION_TIMEOUT_MS),
        config.get(SupportedConfigs.CONTROLLER_QUORUM_ELECTION_BACKOFF_MAX_MS),
        fetchTimeoutMs,
        config.get(SupportedConfigs.CONTROLLER_QUORUM_REQUEST_TIMEOUT_MS),
        config.get(SupportedConfigs.CONTROLLER_QUORUM_RETRY_BACKOFF_MS),
        Math.max(1, Math.min(MAX_FETCH_WAIT_MS, fetchTimeoutMs / 2)));
  }

  /** The configs with which the controller manages brokers. */
  public BrokerControlConfig brokerControl(String clusterId) {
    return new BrokerControlConfig(
        clusterId,
        sessionTimeoutMs(),
        maxSessionTimeoutMs(),
        config.get(SupportedConfigs.TIDEMARK_FENCING_FAST).equals(ON),
        config.get(SupportedConfigs.AUTO_LEADER_REBALANCE_ENABLE),
        config.get(SupportedConfigs.LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS) * MS_PER_SECOND,
        isStandalone());
  }

  /** The configs for the broker's session with the controller. */
  public LifecycleConfig lifecycle(String clusterId) {
    return new LifecycleConfig(
        clusterId,
        sessionTimeoutMs(),
        heartbeatIntervalMs(),
        registrationTimeoutMs(),
        interBrokerListener(),
        isStandalone());
  }

  /** broker.session.timeout.ms: a broker is fenced after this long without a heartbeat. */
  public int sessionTimeoutMs() {
    return config.get(SupportedConfigs.BROKER_SESSION_TIMEOUT_MS);
  }

  /**
   * broker.session.timeout.ms if it is set, otherwise Kafka's default. Tidemark's shorter default
   * is meant for detecting missing heartbeats; this longer timeout applies to a broker that
   * responds but needs time, for example during a leadership handover.
   */
  public int maxSessionTimeoutMs() {
    return config.texts().containsKey(SupportedConfigs.BROKER_SESSION_TIMEOUT_MS.name())
        ? sessionTimeoutMs()
        : BrokerControlConfig.KAFKA_SESSION_TIMEOUT_MS;
  }

  /** broker.heartbeat.interval.ms. */
  public int heartbeatIntervalMs() {
    return config.get(SupportedConfigs.BROKER_HEARTBEAT_INTERVAL_MS);
  }

  /**
   * initial.broker.registration.timeout.ms: startup fails unless the broker registers in this time.
   */
  public int registrationTimeoutMs() {
    return config.get(SupportedConfigs.INITIAL_BROKER_REGISTRATION_TIMEOUT_MS);
  }

  /** tidemark.leader.lease: whether leaders serve only while they can prove that they lead. */
  public boolean leaderLease() {
    return !config.get(SupportedConfigs.TIDEMARK_LEADER_LEASE).equals("off");
  }

  /** tidemark.leader.lease: whether the lease is the only proof, so that replica rounds are off. */
  public boolean isLeaseStrict() {
    return config.get(SupportedConfigs.TIDEMARK_LEADER_LEASE).equals("strict");
  }
}
