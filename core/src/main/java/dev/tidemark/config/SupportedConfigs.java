package dev.tidemark.config;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.metadata.BrokerKeys;
import dev.tidemark.metadata.GroupConfigs;
import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.metadata.ShareDefaults;
import dev.tidemark.replica.fetch.ReplicaFetcherConfig;
import dev.tidemark.shard.ShardPlacement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The keys that have an effect in Tidemark, except for the group coordinator's, which are passed
 * through to it ({@link BrokerKeys#isForGroups}). docs/reference/configuration.md lists the same
 * keys; a test compares the two, and each key with Kafka's definition.
 */
public final class SupportedConfigs {
  private static final Map<String, ConfigDefinition<?>> ALL = new LinkedHashMap<>();

  private static final int ANY = Integer.MIN_VALUE;

  /**
   * Kafka's selector that makes consumers read from the leader, which is also the default behavior.
   */
  public static final String LEADER_SELECTOR = "org.apache.kafka.common.replica.LeaderSelector";

  /** Kafka's selector that lets consumers read from a replica in their rack (KIP-392). */
  public static final String RACK_AWARE_REPLICA_SELECTOR =
      "org.apache.kafka.common.replica.RackAwareReplicaSelector";

  // Identity and log directories
  public static final ConfigDefinition<List<String>> PROCESS_ROLES =
      add(
          ConfigDefinition.ofList(
              "process.roles", List.of("broker", "controller"), "broker", "controller"));
  public static final ConfigDefinition<Integer> NODE_ID =
      add(ConfigDefinition.ofInt("node.id", 1, 0));
  public static final ConfigDefinition<Integer> BROKER_ID =
      add(ConfigDefinition.ofInt("broker.id", -1, ANY, Integer.MAX_VALUE));
  public static final ConfigDefinition<String> BROKER_RACK = optionalText("broker.rack");
  public static final ConfigDefinition<List<String>> LOG_DIR =
      add(ConfigDefinition.ofList("log.dir", List.of("/tmp/tidemark-logs")));
  public static final ConfigDefinition<List<String>> LOG_DIRS =
      add(ConfigDefinition.ofList("log.dirs", null));

  // Network
  public static final ConfigDefinition<List<String>> LISTENERS =
      add(ConfigDefinition.ofList("listeners", List.of("PLAINTEXT://:9092")));
  public static final ConfigDefinition<List<String>> ADVERTISED_LISTENERS =
      add(ConfigDefinition.ofList("advertised.listeners", null));
  public static final ConfigDefinition<List<String>> LISTENER_SECURITY_PROTOCOL_MAP =
      add(
          ConfigDefinition.ofList(
              "listener.security.protocol.map",
              List.of(
                  "SASL_SSL:SASL_SSL",
                  "PLAINTEXT:PLAINTEXT",
                  "SSL:SSL",
                  "SASL_PLAINTEXT:SASL_PLAINTEXT")));
  public static final ConfigDefinition<List<String>> CONTROLLER_LISTENER_NAMES =
      add(ConfigDefinition.ofList("controller.listener.names", List.of()));
  public static final ConfigDefinition<String> INTER_BROKER_LISTENER_NAME =
      optionalText("inter.broker.listener.name");
  public static final ConfigDefinition<String> SECURITY_INTER_BROKER_PROTOCOL =
      add(ConfigDefinition.ofText("security.inter.broker.protocol", "PLAINTEXT"));
  public static final ConfigDefinition<Integer> SOCKET_REQUEST_MAX_BYTES =
      add(ConfigDefinition.ofInt("socket.request.max.bytes", 104_857_600, 1));
  public static final ConfigDefinition<Integer> SOCKET_SEND_BUFFER_BYTES =
      add(ConfigDefinition.ofInt("socket.send.buffer.bytes", -1, ANY));
  public static final ConfigDefinition<Integer> SOCKET_RECEIVE_BUFFER_BYTES =
      add(ConfigDefinition.ofInt("socket.receive.buffer.bytes", -1, ANY));
  public static final ConfigDefinition<Integer> SOCKET_LISTEN_BACKLOG_SIZE =
      add(ConfigDefinition.ofInt("socket.listen.backlog.size", 50, 1));
  public static final ConfigDefinition<Long> CONNECTIONS_MAX_IDLE_MS =
      add(ConfigDefinition.ofLong("connections.max.idle.ms", 600_000L, Long.MIN_VALUE));
  public static final ConfigDefinition<Integer> MAX_CONNECTIONS =
      add(ConfigDefinition.ofInt("max.connections", Integer.MAX_VALUE, 0));
  public static final ConfigDefinition<Integer> MAX_CONNECTION_CREATION_RATE =
      add(ConfigDefinition.ofInt("max.connection.creation.rate", Integer.MAX_VALUE, 0));
  public static final ConfigDefinition<Integer> MAX_CONNECTIONS_PER_IP =
      add(ConfigDefinition.ofInt("max.connections.per.ip", Integer.MAX_VALUE, 0));
  public static final ConfigDefinition<List<String>> MAX_CONNECTIONS_PER_IP_OVERRIDES =
      add(ConfigDefinition.ofAddressCounts("max.connections.per.ip.overrides"));
  public static final ConfigDefinition<Long> QUEUED_MAX_REQUEST_BYTES =
      add(ConfigDefinition.ofLong("queued.max.request.bytes", 134_217_728L, Long.MIN_VALUE));

  public static final ConfigDefinition<HostPort> TIDEMARK_HTTP_LISTENER =
      add(ConfigDefinition.ofHostPort("tidemark.http.listener"));
  public static final ConfigDefinition<HostPort> TIDEMARK_SCHEMAS_LISTENER =
      add(ConfigDefinition.ofHostPort("tidemark.schemas.listener"));
  public static final ConfigDefinition<Boolean> TIDEMARK_HTTP_PUBLIC_METRICS =
      add(ConfigDefinition.ofBoolean("tidemark.http.public.metrics", false));
  public static final ConfigDefinition<Boolean> TIDEMARK_HTTP_SSL_ENABLE =
      add(ConfigDefinition.ofBoolean("tidemark.http.ssl.enable", false));
  public static final ConfigDefinition<String> TIDEMARK_HTTP_PUBLIC_URL =
      add(ConfigDefinition.ofBaseUrl("tidemark.http.public.url"));
  public static final ConfigDefinition<Boolean> TIDEMARK_HTTP_CONSOLE_CHANGES =
      add(ConfigDefinition.ofBoolean("tidemark.http.console.changes.enable", false));
  public static final ConfigDefinition<String> TIDEMARK_HTTP_READ_CONSISTENCY =
      add(
          ConfigDefinition.ofChoice(
              "tidemark.http.read.consistency", "linearizable", "linearizable", "eventual"));
  public static final ConfigDefinition<String> TIDEMARK_HTTP_READ_ISOLATION =
      add(
          ConfigDefinition.ofChoice(
              "tidemark.http.read.isolation",
              "read_committed",
              "read_committed",
              "read_uncommitted"));
  public static final ConfigDefinition<Long> TIDEMARK_SSL_RELOAD_INTERVAL_MS =
      add(ConfigDefinition.ofLong("tidemark.ssl.reload.interval.ms", 5_000L, 0));
  public static final ConfigDefinition<String> TIDEMARK_LINK_CONFIG_DIR =
      add(ConfigDefinition.ofText("tidemark.link.config.dir", ""));

  // The controller quorum
  public static final ConfigDefinition<List<String>> CONTROLLER_QUORUM_BOOTSTRAP_SERVERS =
      add(ConfigDefinition.ofAddresses("controller.quorum.bootstrap.servers"));
  public static final ConfigDefinition<List<String>> CONTROLLER_QUORUM_VOTERS =
      add(ConfigDefinition.ofList("controller.quorum.voters", List.of()));
  public static final ConfigDefinition<List<String>> TIDEMARK_FORM =
      add(ConfigDefinition.ofAddresses("tidemark.form"));
  public static final ConfigDefinition<List<String>> TIDEMARK_JOIN =
      add(ConfigDefinition.ofAddresses("tidemark.join"));
  public static final ConfigDefinition<String> TIDEMARK_REPLACE =
      add(ConfigDefinition.ofText("tidemark.replace", ""));
  public static final ConfigDefinition<Integer> CONTROLLER_QUORUM_ELECTION_TIMEOUT_MS =
      add(ConfigDefinition.ofInt("controller.quorum.election.timeout.ms", 300, 1));
  public static final ConfigDefinition<Integer> CONTROLLER_QUORUM_ELECTION_BACKOFF_MAX_MS =
      add(ConfigDefinition.ofInt("controller.quorum.election.backoff.max.ms", 1000, 1));
  public static final ConfigDefinition<Integer> CONTROLLER_QUORUM_FETCH_TIMEOUT_MS =
      add(ConfigDefinition.ofInt("controller.quorum.fetch.timeout.ms", 1000, 1));
  public static final ConfigDefinition<Integer> CONTROLLER_QUORUM_REQUEST_TIMEOUT_MS =
      add(ConfigDefinition.ofInt("controller.quorum.request.timeout.ms", 2000, 1));
  public static final ConfigDefinition<Integer> CONTROLLER_QUORUM_RETRY_BACKOFF_MS =
      add(ConfigDefinition.ofInt("controller.quorum.retry.backoff.ms", 20, 1));

  // Brokers and their controller
  public static final ConfigDefinition<Integer> BROKER_SESSION_TIMEOUT_MS =
      add(ConfigDefinition.ofInt("broker.session.timeout.ms", 3000, 1));
  public static final ConfigDefinition<Integer> BROKER_HEARTBEAT_INTERVAL_MS =
      add(ConfigDefinition.ofInt("broker.heartbeat.interval.ms", 500, 1));
  public static final ConfigDefinition<Integer> INITIAL_BROKER_REGISTRATION_TIMEOUT_MS =
      add(ConfigDefinition.ofInt("initial.broker.registration.timeout.ms", 60_000, 1));
  public static final ConfigDefinition<Boolean> AUTO_LEADER_REBALANCE_ENABLE =
      add(ConfigDefinition.ofBoolean("auto.leader.rebalance.enable", true));
  public static final ConfigDefinition<Long> LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS =
      add(ConfigDefinition.ofLong("leader.imbalance.check.interval.seconds", 300L, 1));
  public static final ConfigDefinition<String> TIDEMARK_LEADER_LEASE =
      add(ConfigDefinition.ofChoice("tidemark.leader.lease", "on", "on", "off", "strict"));
  public static final ConfigDefinition<String> TIDEMARK_FENCING_FAST =
      add(ConfigDefinition.ofChoice("tidemark.fencing.fast", "on", "on", "off"));
  public static final ConfigDefinition<Integer> TIDEMARK_CONTROLLER_BATCH_PARTITIONS =
      add(ConfigDefinition.ofInt("tidemark.controller.batch.partitions", 10_000, 1, 10_000));

  // Topics
  public static final ConfigDefinition<Boolean> AUTO_CREATE_TOPICS_ENABLE =
      add(ConfigDefinition.ofBoolean("auto.create.topics.enable", true));
  public static final ConfigDefinition<Boolean> DELETE_TOPIC_ENABLE =
      add(ConfigDefinition.ofBoolean("delete.topic.enable", true));
  public static final ConfigDefinition<Integer> NUM_PARTITIONS =
      add(ConfigDefinition.ofInt("num.partitions", 1, 1));
  public static final ConfigDefinition<Integer> DEFAULT_REPLICATION_FACTOR =
      optionalInt("default.replication.factor");
  public static final ConfigDefinition<Integer> MIN_INSYNC_REPLICAS =
      add(ConfigDefinition.ofInt("min.insync.replicas", 1, 1));
  public static final ConfigDefinition<Boolean> UNCLEAN_LEADER_ELECTION_ENABLE =
      add(ConfigDefinition.ofBoolean("unclean.leader.election.enable", false));
  public static final ConfigDefinition<Integer> MESSAGE_MAX_BYTES =
      add(ConfigDefinition.ofInt("message.max.bytes", 1_048_588, 0));
  public static final ConfigDefinition<Integer> MAX_DECOMPRESSED_MESSAGE_BYTES =
      add(ConfigDefinition.ofInt("max.decompressed.message.bytes", 2_147_483_639, 1));
  public static final ConfigDefinition<Integer> MAX_REQUEST_PARTITION_SIZE_LIMIT =
      add(ConfigDefinition.ofInt("max.request.partition.size.limit", 2000, 1));

  // Metadata
  public static final ConfigDefinition<Long> METADATA_LOG_MAX_RECORD_BYTES_BETWEEN_SNAPSHOTS =
      add(
          ConfigDefinition.ofLong(
              "metadata.log.max.record.bytes.between.snapshots", 20_971_520L, 1));
  public static final ConfigDefinition<Long> METADATA_LOG_MAX_SNAPSHOT_INTERVAL_MS =
      add(ConfigDefinition.ofLong("metadata.log.max.snapshot.interval.ms", 3_600_000L, 0));

  // Fetches and producers
  public static final ConfigDefinition<Integer> FETCH_MAX_BYTES =
      add(ConfigDefinition.ofInt("fetch.max.bytes", 57_671_680, 1024));
  public static final ConfigDefinition<Integer> MAX_INCREMENTAL_FETCH_SESSION_CACHE_SLOTS =
      add(ConfigDefinition.ofInt("max.incremental.fetch.session.cache.slots", 1000, 0));
  public static final ConfigDefinition<Integer> PRODUCER_ID_EXPIRATION_MS =
      add(ConfigDefinition.ofInt("producer.id.expiration.ms", 86_400_000, 1));
  public static final ConfigDefinition<Integer> QUOTA_WINDOW_NUM =
      add(ConfigDefinition.ofInt("quota.window.num", 11, 1));
  public static final ConfigDefinition<Integer> QUOTA_WINDOW_SIZE_SECONDS =
      add(ConfigDefinition.ofInt("quota.window.size.seconds", 1, 1));

  // Replication
  public static final ConfigDefinition<Long> REPLICA_LAG_TIME_MAX_MS =
      add(ConfigDefinition.ofLong("replica.lag.time.max.ms", 30_000L, 1));
  public static final ConfigDefinition<Integer> REPLICA_FETCH_WAIT_MAX_MS =
      add(ConfigDefinition.ofInt("replica.fetch.wait.max.ms", 500, 0));
  public static final ConfigDefinition<Integer> REPLICA_FETCH_MIN_BYTES =
      add(ConfigDefinition.ofInt("replica.fetch.min.bytes", 1, 0));
  public static final ConfigDefinition<Integer> REPLICA_FETCH_MAX_BYTES =
      add(ConfigDefinition.ofInt("replica.fetch.max.bytes", 1_048_576, 0));
  public static final ConfigDefinition<Integer> REPLICA_FETCH_RESPONSE_MAX_BYTES =
      add(ConfigDefinition.ofInt("replica.fetch.response.max.bytes", 10_485_760, 0));
  public static final ConfigDefinition<Integer> REPLICA_FETCH_BACKOFF_MS =
      add(ConfigDefinition.ofInt("replica.fetch.backoff.ms", 1000, 0));
  public static final ConfigDefinition<Integer> REPLICA_SOCKET_TIMEOUT_MS =
      add(ConfigDefinition.ofInt("replica.socket.timeout.ms", 30_000, 1));
  public static final ConfigDefinition<Long> REPLICA_HIGH_WATERMARK_CHECKPOINT_INTERVAL_MS =
      add(ConfigDefinition.ofLong("replica.high.watermark.checkpoint.interval.ms", 5_000L, 1));
  public static final ConfigDefinition<String> REPLICA_SELECTOR_CLASS =
      add(
          ConfigDefinition.ofChoice(
              "replica.selector.class", null, LEADER_SELECTOR, RACK_AWARE_REPLICA_SELECTOR));
  public static final ConfigDefinition<Integer> REPLICATION_QUOTA_WINDOW_NUM =
      add(ConfigDefinition.ofInt("replication.quota.window.num", 11, 1));
  public static final ConfigDefinition<Integer> REPLICATION_QUOTA_WINDOW_SIZE_SECONDS =
      add(ConfigDefinition.ofInt("replication.quota.window.size.seconds", 1, 1));
  public static final ConfigDefinition<Long> TIDEMARK_REPLICA_LAG_MAX_OFFSETS =
      add(ConfigDefinition.ofLong("tidemark.replica.lag.max.offsets", Long.MAX_VALUE, 0));
  public static final ConfigDefinition<Long> TIDEMARK_REPLICA_HW_LINGER_MS =
      add(ConfigDefinition.ofLong("tidemark.replica.hw.linger.ms", 20L, 0));
  public static final ConfigDefinition<Integer> TIDEMARK_REPLICA_FETCH_MAX_IN_FLIGHT =
      add(
          ConfigDefinition.ofInt(
              "tidemark.replica.fetch.max.in.flight", 10, 1, ReplicaFetcherConfig.IN_FLIGHT_LIMIT));
  public static final ConfigDefinition<Long> TIDEMARK_REPLICA_FETCH_BUFFER_BYTES =
      add(ConfigDefinition.ofLong("tidemark.replica.fetch.buffer.bytes", -1L, -1));

  /** 0 derives the count from the number of cores. */
  public static final ConfigDefinition<Integer> TIDEMARK_DATA_SHARDS =
      add(ConfigDefinition.ofInt("tidemark.data.shards", 0, 0, ShardPlacement.MAX_SHARDS));

  public static final ConfigDefinition<Integer> TIDEMARK_READ_WAIT_MS =
      add(ConfigDefinition.ofInt("tidemark.read.wait.ms", 50, 0));
  public static final ConfigDefinition<Boolean> TIDEMARK_SINGLE_MACHINE =
      add(ConfigDefinition.ofBoolean("tidemark.single.machine", false));
  public static final ConfigDefinition<Long> TIDEMARK_LEADER_ISOLATION_TIMEOUT_MS =
      add(ConfigDefinition.ofLong("tidemark.leader.isolation.timeout.ms", 300_000L, 0));
  public static final ConfigDefinition<Long> TIDEMARK_CLOCK_SKEW_MAX_MS =
      add(ConfigDefinition.ofLong("tidemark.clock.skew.max.ms", 600_000L, 0));
  public static final ConfigDefinition<Long> TIDEMARK_JOURNAL_BYTES =
      add(ConfigDefinition.ofLong("tidemark.journal.bytes", 134_217_728L, 0));
  public static final ConfigDefinition<Long> TIDEMARK_LOG_WRITEBACK_BYTES =
      add(ConfigDefinition.ofLong("tidemark.log.writeback.bytes", 8_388_608L, 0));
  public static final ConfigDefinition<Long> TIDEMARK_LOST_TAIL_MAX_BYTES =
      add(ConfigDefinition.ofLong("tidemark.lost.tail.max.bytes", 10_485_760L, 0));
  public static final ConfigDefinition<Long> TIDEMARK_SCRUB_BYTES_PER_SECOND =
      add(ConfigDefinition.ofLong("tidemark.scrub.bytes.per.second", 4_194_304L, 0));
  public static final ConfigDefinition<Long> TIDEMARK_SCRUB_INTERVAL_MS =
      add(ConfigDefinition.ofLong("tidemark.scrub.interval.ms", 86_400_000L, 1_000));
  public static final ConfigDefinition<Long> TIDEMARK_REPLICA_COMPARE_INTERVAL_MS =
      add(ConfigDefinition.ofLong("tidemark.replica.compare.interval.ms", 60_000L, 0));

  public static final ConfigDefinition<Integer> GROUP_CONSUMER_ASSIGNMENT_INTERVAL_MS =
      add(ConfigDefinition.ofInt("group.consumer.assignment.interval.ms", 0, 0));

  static {
    add(ConfigDefinition.ofInt(GroupConfigs.OFFSETS_RETENTION_MINUTES, Integer.MAX_VALUE, 1));
    add(ConfigDefinition.ofBoolean(GroupConfigs.READ_ADDED_PARTITIONS, true));
  }

  // Log defaults
  public static final ConfigDefinition<Integer> LOG_SEGMENT_BYTES =
      add(ConfigDefinition.ofInt("log.segment.bytes", 1_073_741_824, 1_048_576));
  public static final ConfigDefinition<Long> LOG_ROLL_MS = optionalLong("log.roll.ms");
  public static final ConfigDefinition<Integer> LOG_ROLL_HOURS =
      add(ConfigDefinition.ofInt("log.roll.hours", 168, 1));
  public static final ConfigDefinition<Long> LOG_ROLL_JITTER_MS =
      optionalLong("log.roll.jitter.ms");
  public static final ConfigDefinition<Integer> LOG_ROLL_JITTER_HOURS =
      add(ConfigDefinition.ofInt("log.roll.jitter.hours", 0, 0));
  public static final ConfigDefinition<Long> LOG_RETENTION_MS = optionalLong("log.retention.ms");
  public static final ConfigDefinition<Integer> LOG_RETENTION_MINUTES =
      optionalInt("log.retention.minutes");
  public static final ConfigDefinition<Integer> LOG_RETENTION_HOURS =
      add(ConfigDefinition.ofInt("log.retention.hours", 168, ANY));
  public static final ConfigDefinition<Long> LOG_RETENTION_BYTES =
      add(ConfigDefinition.ofLong("log.retention.bytes", -1L, Long.MIN_VALUE));
  public static final ConfigDefinition<Long> LOG_RETENTION_CHECK_INTERVAL_MS =
      add(ConfigDefinition.ofLong("log.retention.check.interval.ms", 300_000L, 1));
  public static final ConfigDefinition<Long> LOG_INITIAL_TASK_DELAY_MS =
      add(ConfigDefinition.ofLong("log.initial.task.delay.ms", 30_000L, 0));
  public static final ConfigDefinition<List<String>> LOG_CLEANUP_POLICY =
      add(ConfigDefinition.ofList("log.cleanup.policy", List.of("delete"), "compact", "delete"));
  public static final ConfigDefinition<Boolean> LOG_CLEANER_ENABLE =
      add(ConfigDefinition.ofBoolean("log.cleaner.enable", true));
  public static final ConfigDefinition<Integer> LOG_CLEANER_THREADS =
      add(ConfigDefinition.ofInt("log.cleaner.threads", 1, 0));
  public static final ConfigDefinition<Long> LOG_CLEANER_DEDUPE_BUFFER_SIZE =
      add(ConfigDefinition.ofLong("log.cleaner.dedupe.buffer.size", 134_217_728L, Long.MIN_VALUE));
  public static final ConfigDefinition<Double> LOG_CLEANER_IO_BUFFER_LOAD_FACTOR =
      add(ConfigDefinition.ofDouble("log.cleaner.io.buffer.load.factor", 0.9, 0.01, 1));
  public static final ConfigDefinition<Integer> LOG_CLEANER_IO_BUFFER_SIZE =
      add(ConfigDefinition.ofInt("log.cleaner.io.buffer.size", 524_288, 0));
  public static final ConfigDefinition<Double> LOG_CLEANER_IO_MAX_BYTES_PER_SECOND =
      add(
          ConfigDefinition.ofDouble(
              "log.cleaner.io.max.bytes.per.second", Double.MAX_VALUE, 1, Double.MAX_VALUE));
  public static final ConfigDefinition<Long> LOG_CLEANER_BACKOFF_MS =
      add(ConfigDefinition.ofLong("log.cleaner.backoff.ms", 15_000L, 0));
  public static final ConfigDefinition<Double> LOG_CLEANER_MIN_CLEANABLE_RATIO =
      add(ConfigDefinition.ofDouble("log.cleaner.min.cleanable.ratio", 0.5, 0, 1));
  public static final ConfigDefinition<Long> LOG_CLEANER_MIN_COMPACTION_LAG_MS =
      add(ConfigDefinition.ofLong("log.cleaner.min.compaction.lag.ms", 0L, 0));
  public static final ConfigDefinition<Long> LOG_CLEANER_MAX_COMPACTION_LAG_MS =
      add(ConfigDefinition.ofLong("log.cleaner.max.compaction.lag.ms", Long.MAX_VALUE, 1));
  public static final ConfigDefinition<Long> LOG_CLEANER_DELETE_RETENTION_MS =
      add(ConfigDefinition.ofLong("log.cleaner.delete.retention.ms", 86_400_000L, 0));
  public static final ConfigDefinition<Integer> LOG_INDEX_SIZE_MAX_BYTES =
      add(ConfigDefinition.ofInt("log.index.size.max.bytes", 10_485_760, 4));
  public static final ConfigDefinition<Integer> LOG_INDEX_INTERVAL_BYTES =
      add(ConfigDefinition.ofInt("log.index.interval.bytes", 4096, 0));
  public static final ConfigDefinition<Long> LOG_FLUSH_INTERVAL_MESSAGES =
      add(ConfigDefinition.ofLong("log.flush.interval.messages", LogConfig.SYNC_EACH, 1));
  public static final ConfigDefinition<Long> LOG_FLUSH_INTERVAL_MS =
      optionalLong("log.flush.interval.ms");
  public static final ConfigDefinition<Long> LOG_FLUSH_SCHEDULER_INTERVAL_MS =
      add(
          ConfigDefinition.ofLong(
              "log.flush.scheduler.interval.ms", Long.MAX_VALUE, Long.MIN_VALUE));
  public static final ConfigDefinition<Long> LOG_SEGMENT_DELETE_DELAY_MS =
      add(ConfigDefinition.ofLong("log.segment.delete.delay.ms", 60_000L, 0));
  public static final ConfigDefinition<String> LOG_MESSAGE_TIMESTAMP_TYPE =
      add(
          ConfigDefinition.ofChoice(
              "log.message.timestamp.type", "CreateTime", "CreateTime", "LogAppendTime"));
  public static final ConfigDefinition<Long> LOG_MESSAGE_TIMESTAMP_BEFORE_MAX_MS =
      add(ConfigDefinition.ofLong("log.message.timestamp.before.max.ms", Long.MAX_VALUE, 0));
  public static final ConfigDefinition<Long> LOG_MESSAGE_TIMESTAMP_AFTER_MAX_MS =
      add(ConfigDefinition.ofLong("log.message.timestamp.after.max.ms", 3_600_000L, 0));
  public static final ConfigDefinition<String> COMPRESSION_TYPE =
      add(
          ConfigDefinition.ofChoice(
              "compression.type",
              "producer",
              "uncompressed",
              "zstd",
              "lz4",
              "snappy",
              "gzip",
              "producer"));
  public static final ConfigDefinition<Integer> COMPRESSION_GZIP_LEVEL =
      add(ConfigDefinition.ofInt("compression.gzip.level", -1, -1, 9));
  public static final ConfigDefinition<Integer> COMPRESSION_LZ4_LEVEL =
      add(ConfigDefinition.ofInt("compression.lz4.level", 9, 1, 17));
  public static final ConfigDefinition<Integer> COMPRESSION_ZSTD_LEVEL =
      add(ConfigDefinition.ofInt("compression.zstd.level", 3, -131_072, 22));

  static {
    add(
        ConfigDefinition.ofChoice(
            LogConfig.RETENTION_TIME,
            LogConfig.BY_ARRIVAL,
            LogConfig.BY_ARRIVAL,
            LogConfig.BY_RECORD));
    add(
        ConfigDefinition.ofChoice(
            ShareDefaults.AUTO_OFFSET_RESET,
            ShareDefaults.EARLIEST,
            ShareDefaults.EARLIEST,
            "latest"));
    add(
        ConfigDefinition.ofChoice(
            ShareDefaults.ISOLATION_LEVEL,
            ShareDefaults.READ_COMMITTED,
            ShareDefaults.READ_COMMITTED,
            "read_uncommitted"));
    add(ConfigDefinition.ofBoolean(ShareDefaults.KEEP_FAILED_RECORDS, true));
    add(ConfigDefinition.ofBoolean(HealingConfig.ENABLE, false));
    add(
        ConfigDefinition.ofLong(
            HealingConfig.DELAY_MS, HealingConfig.DEFAULT_DELAY_MS, HealingConfig.MIN_DELAY_MS));
    add(
        ConfigDefinition.ofLong(
            HealingConfig.THROTTLED_RATE, HealingConfig.DEFAULT_BYTES_PER_SECOND, 1));
    add(
        ConfigDefinition.ofInt(
            HealingConfig.MAX_DISK_PERCENT,
            HealingConfig.DEFAULT_MAX_DISK_PERCENT,
            HealingConfig.MIN_DISK_PERCENT,
            100));
    add(ConfigDefinition.ofBoolean(HealingConfig.GROW_INTERNAL_TOPICS, false));
    TransactionConfigs.ALL.forEach(SupportedConfigs::add);
    AuthorizerConfigs.ALL.forEach(SupportedConfigs::add);
    SaslConfigs.ALL.forEach(SupportedConfigs::add);
    RemoteConfigs.ALL.forEach(SupportedConfigs::add);
  }

  private SupportedConfigs() {}

  /** Every key, in declaration order. */
  public static List<ConfigDefinition<?>> all() {
    return new ArrayList<>(ALL.values());
  }

  /** Returns the definition of a key, or null if it is not supported. */
  public static @Nullable ConfigDefinition<?> find(String name) {
    return ALL.get(name);
  }

  private static <T> ConfigDefinition<T> add(ConfigDefinition<T> definition) {
    ALL.put(definition.name(), definition);
    return definition;
  }

  private static ConfigDefinition<Long> optionalLong(String name) {
    return add(ConfigDefinition.ofLong(name, null, Long.MIN_VALUE));
  }

  private static ConfigDefinition<Integer> optionalInt(String name) {
    return add(ConfigDefinition.ofInt(name, null, ANY, Integer.MAX_VALUE));
  }

  private static ConfigDefinition<String> optionalText(String name) {
    return add(ConfigDefinition.ofText(name, null));
  }
}
