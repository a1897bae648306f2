package dev.tidemark.config;

import static java.util.Objects.requireNonNull;

import dev.tidemark.quorum.SnapshotConfig;
import dev.tidemark.replica.fetch.QuotaWindow;
import dev.tidemark.replica.fetch.ReplicaFetcherConfig;
import dev.tidemark.replica.fetch.ReplicaSessionConfig;
import dev.tidemark.replica.isr.LagRule;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The validated, immutable contents of server.properties. Sizes are in bytes and times in
 * milliseconds unless a name says otherwise. Ranges and defaults are in {@link SupportedConfigs}.
 */
public final class BrokerConfig implements ConfigValues {
  /**
   * A long interval suffices without followers, where a checkpoint only shortens recovery after a
   * crash.
   */
  private static final long STANDALONE_CHECKPOINT_INTERVAL_MS = 60_000;

  private final Map<String, Object> values;
  private final Map<String, String> texts;
  private final List<String> warnings;
  private final ListenerConfig listeners;
  private final SecurityConfigs security;

  private final HeapBudget heap;

  private BrokerConfig(ConfigParser parsed, HeapBudget heap) {
    this.heap = heap;
    this.values = new HashMap<>(parsed.values());
    this.texts = parsed.texts();
    this.warnings = parsed.warnings();
    this.listeners = parsed.listeners();
    this.security = parsed.security();
  }

  /**
   * Parses and validates server.properties. Throws {@link InvalidConfigException} for the first
   * invalid value; lesser problems are reported in {@link #warnings()}.
   */
  public static BrokerConfig parse(Map<String, String> properties) {
    return parse(properties, HeapBudget.UNLIMITED);
  }

  /** Parses the configuration of a node with a limited heap. */
  public static BrokerConfig parse(Map<String, String> properties, HeapBudget heap) {
    return new BrokerConfig(ConfigParser.parse(properties), heap);
  }

  public HeapBudget heap() {
    return heap;
  }

  /**
   * One line for each unknown key, suggesting the nearest known key, and for each key that has no
   * effect.
   */
  public List<String> warnings() {
    return warnings;
  }

  /** The unparsed values, for DescribeConfigs and for derived configs. */
  public Map<String, String> texts() {
    return texts;
  }

  public int nodeId() {
    int brokerId = get(SupportedConfigs.BROKER_ID);
    return brokerId >= 0 && !texts.containsKey(SupportedConfigs.NODE_ID.name())
        ? brokerId
        : get(SupportedConfigs.NODE_ID);
  }

  public Optional<String> rack() {
    return Optional.ofNullable(find(SupportedConfigs.BROKER_RACK));
  }

  /** The log directories; the first one also holds the metadata log. */
  public List<String> logDirs() {
    List<String> dirs = find(SupportedConfigs.LOG_DIRS);
    return dirs == null ? get(SupportedConfigs.LOG_DIR) : dirs;
  }

  /** The listeners for clients and brokers, in order, without the controller listeners. */
  public List<ListenerAddress> listeners() {
    return listeners.clients();
  }

  /**
   * The advertised address of each of {@link #listeners()}, in the same order. An empty host means
   * this machine's name, and port 0 the port that the listener is bound to.
   */
  public List<ListenerAddress> advertisedListeners() {
    return listeners.advertised();
  }

  /** All listeners, including the controller's. */
  public ListenerConfig allListeners() {
    return listeners;
  }

  /** The keys for TLS and SASL, by listener. */
  public SecurityConfigs security() {
    return security;
  }

  /** The configs that concern this node's role in the cluster. */
  public ClusterConfig cluster() {
    return new ClusterConfig(this);
  }

  /** The address of the HTTP listener; empty if there is none. */
  public Optional<HostPort> httpListener() {
    return Optional.ofNullable(find(SupportedConfigs.TIDEMARK_HTTP_LISTENER));
  }

  /** The address of the schema registry; empty if it is off, as on any node that is no broker. */
  public Optional<HostPort> schemasListener() {
    return Optional.ofNullable(find(SupportedConfigs.TIDEMARK_SCHEMAS_LISTENER))
        .filter(address -> cluster().isBroker());
  }

  /** Whether the node has either of the two listeners, which share their security. */
  public boolean servesHttp() {
    return httpListener().isPresent() || schemasListener().isPresent();
  }

  /** Whether the node serves HTTP, with TLS. */
  public boolean usesHttps() {
    return servesHttp() && get(SupportedConfigs.TIDEMARK_HTTP_SSL_ENABLE);
  }

  public int socketRequestMaxBytes() {
    return get(SupportedConfigs.SOCKET_REQUEST_MAX_BYTES);
  }

  /** -1 selects the system's default. */
  public int socketSendBufferBytes() {
    return get(SupportedConfigs.SOCKET_SEND_BUFFER_BYTES);
  }

  /** -1 selects the system's default. */
  public int socketReceiveBufferBytes() {
    return get(SupportedConfigs.SOCKET_RECEIVE_BUFFER_BYTES);
  }

  public int socketListenBacklogSize() {
    return get(SupportedConfigs.SOCKET_LISTEN_BACKLOG_SIZE);
  }

  /** A negative value disables the timeout. */
  public long connectionsMaxIdleMs() {
    return get(SupportedConfigs.CONNECTIONS_MAX_IDLE_MS);
  }

  public int maxConnections() {
    return get(SupportedConfigs.MAX_CONNECTIONS);
  }

  public int maxConnectionsPerIp() {
    return get(SupportedConfigs.MAX_CONNECTIONS_PER_IP);
  }

  /** The connection limits for specific addresses or host names. */
  public Map<String, Integer> maxConnectionsPerIpOverrides() {
    Map<String, Integer> limits = new TreeMap<>();
    for (String pair : get(SupportedConfigs.MAX_CONNECTIONS_PER_IP_OVERRIDES)) {
      int colon = pair.lastIndexOf(':');
      limits.put(pair.substring(0, colon), Integer.parseInt(pair.substring(colon + 1)));
    }
    return limits;
  }

  /** How many bytes of requests may be in memory before reading pauses; -1 for no limit. */
  public long queuedMaxRequestBytes() {
    return get(SupportedConfigs.QUEUED_MAX_REQUEST_BYTES);
  }

  public boolean autoCreateTopicsEnable() {
    return get(SupportedConfigs.AUTO_CREATE_TOPICS_ENABLE);
  }

  public boolean deleteTopicEnable() {
    return get(SupportedConfigs.DELETE_TOPIC_ENABLE);
  }

  public int numPartitions() {
    return get(SupportedConfigs.NUM_PARTITIONS);
  }

  /** Empty means 3, or the number of brokers if that is smaller. */
  public OptionalInt defaultReplicationFactor() {
    Integer value = find(SupportedConfigs.DEFAULT_REPLICATION_FACTOR);
    return value == null ? OptionalInt.empty() : OptionalInt.of(value);
  }

  public int messageMaxBytes() {
    return get(SupportedConfigs.MESSAGE_MAX_BYTES);
  }

  public int maxRequestPartitionSizeLimit() {
    return get(SupportedConfigs.MAX_REQUEST_PARTITION_SIZE_LIMIT);
  }

  public int fetchMaxBytes() {
    return get(SupportedConfigs.FETCH_MAX_BYTES);
  }

  public int maxIncrementalFetchSessionCacheSlots() {
    return get(SupportedConfigs.MAX_INCREMENTAL_FETCH_SESSION_CACHE_SLOTS);
  }

  public int producerIdExpirationMs() {
    return get(SupportedConfigs.PRODUCER_ID_EXPIRATION_MS);
  }

  /**
   * Returns the replication configs.
   *
   * @param listener the name of the inter-broker listener
   */
  public ReplicationConfig replication(String listener) {
    long bufferBytes = get(SupportedConfigs.TIDEMARK_REPLICA_FETCH_BUFFER_BYTES);
    return new ReplicationConfig(
        listener,
        new ReplicaFetcherConfig(
            get(SupportedConfigs.REPLICA_FETCH_WAIT_MAX_MS),
            get(SupportedConfigs.REPLICA_FETCH_MIN_BYTES),
            get(SupportedConfigs.REPLICA_FETCH_RESPONSE_MAX_BYTES),
            get(SupportedConfigs.REPLICA_FETCH_MAX_BYTES),
            get(SupportedConfigs.REPLICA_FETCH_BACKOFF_MS),
            get(SupportedConfigs.REPLICA_SOCKET_TIMEOUT_MS),
            get(SupportedConfigs.TIDEMARK_REPLICA_FETCH_MAX_IN_FLIGHT)),
        new ReplicaSessionConfig(
            get(SupportedConfigs.TIDEMARK_REPLICA_HW_LINGER_MS), fetchMaxBytes()),
        new QuotaWindow(
            get(SupportedConfigs.REPLICATION_QUOTA_WINDOW_NUM),
            get(SupportedConfigs.REPLICATION_QUOTA_WINDOW_SIZE_SECONDS) * 1_000L),
        new LagRule(
            get(SupportedConfigs.REPLICA_LAG_TIME_MAX_MS),
            get(SupportedConfigs.TIDEMARK_REPLICA_LAG_MAX_OFFSETS)),
        cluster().isStandalone()
            ? STANDALONE_CHECKPOINT_INTERVAL_MS
            : get(SupportedConfigs.REPLICA_HIGH_WATERMARK_CHECKPOINT_INTERVAL_MS),
        get(SupportedConfigs.TIDEMARK_LOST_TAIL_MAX_BYTES),
        get(SupportedConfigs.TIDEMARK_LOG_WRITEBACK_BYTES),
        heap.fetchBufferBytes(bufferBytes),
        cluster().isStandalone());
  }

  /** True if consumers are directed to a replica in their rack (KIP-392). */
  public boolean readsFromNearestReplica() {
    return SupportedConfigs.RACK_AWARE_REPLICA_SELECTOR.equals(
        find(SupportedConfigs.REPLICA_SELECTOR_CLASS));
  }

  /** When to take a snapshot of the metadata log. */
  public SnapshotConfig metadataSnapshots() {
    return new SnapshotConfig(
        get(SupportedConfigs.METADATA_LOG_MAX_RECORD_BYTES_BETWEEN_SNAPSHOTS),
        get(SupportedConfigs.METADATA_LOG_MAX_SNAPSHOT_INTERVAL_MS));
  }

  /** How long after startup retention is first applied. By default, at most one check interval. */
  public long firstRetentionCheckMs() {
    long delayMs = get(SupportedConfigs.LOG_INITIAL_TASK_DELAY_MS);
    return texts.containsKey(SupportedConfigs.LOG_INITIAL_TASK_DELAY_MS.name())
        ? delayMs
        : Math.min(delayMs, logRetentionCheckIntervalMs());
  }

  public long logRetentionCheckIntervalMs() {
    return get(SupportedConfigs.LOG_RETENTION_CHECK_INTERVAL_MS);
  }

  @Override
  public <T> T get(ConfigDefinition<T> definition) {
    return requireNonNull(find(definition), definition.name());
  }

  /** The value of a key, or null if it has neither a value nor a default. */
  @SuppressWarnings("unchecked") // each value is stored under the definition that parsed it
  public <T> @Nullable T find(ConfigDefinition<T> definition) {
    Object value = values.get(definition.name());
    return value == null ? definition.defaultValue() : (T) value;
  }
}
