package dev.tidemark.client;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.config.ConfigException;

/** Validates the application's configs, and derives those of the underlying Kafka clients. */
final class ClientConfig {
  /** How a consumer fetches. */
  enum Route {
    /** From the replica in {@code client.rack}, if the leader names one. */
    NEAREST,
    LEADER,
    /**
     * From the leader, one batch per fetch, so that the consumer reports each batch's leader epoch,
     * even for a control batch. Includes open and aborted transactions.
     */
    SINGLE_BATCH
  }

  /**
   * The client id suffix that makes brokers serve read points. For such a client, a leader without
   * a lease confirms its role before it returns an end offset, and a follower requests the leader's
   * high watermark when a fetch has to wait.
   */
  private static final String READ_POINTS_SUFFIX = "-read-points";

  private static final String WAIT = "tidemark.read.wait.ms";
  private static final String ISOLATION = "isolation.level";
  private static final String TIMEOUT = "default.api.timeout.ms";
  private static final Set<String> RESERVED =
      Set.of(
          "group.id",
          "group.instance.id",
          "transactional.id",
          "partitioner.class",
          "partitioner.ignore.keys",
          "interceptor.classes");
  private static final AtomicLong CLIENT_SEQUENCE = new AtomicLong();

  private final Map<String, Object> given;
  private final Duration timeout;
  private final Duration followerWait;
  private final boolean readCommitted;
  private final boolean awaitsTransactions;

  ClientConfig(Map<String, ?> configs) {
    given = new HashMap<>(configs);
    timeout = removeMillis(TIMEOUT, 30_000);
    followerWait = removeMillis(WAIT, 50);
    awaitsTransactions = given.get(ISOLATION) == null;
    String isolation = Objects.toString(given.remove(ISOLATION), "read_committed").strip();
    readCommitted = isolation.equals("read_committed");
    if (!readCommitted && !isolation.equals("read_uncommitted")) {
      throw new ConfigException(ISOLATION, isolation, "use read_committed or read_uncommitted");
    }
    for (String key : given.keySet()) {
      if (RESERVED.contains(key)) {
        throw new ConfigException(
            key + " cannot be combined with tokens or consistency levels. Remove it.");
      }
      if (key.startsWith("tidemark.")) {
        throw new ConfigException(
            "Unknown client config "
                + key
                + ". The only tidemark.* client config is "
                + WAIT
                + ".");
      }
    }
    if (!Set.of("all", "-1", "1").contains(acks())) {
      throw new ConfigException("acks", acks(), "a token needs an acknowledgment; use all or 1");
    }
  }

  private Duration removeMillis(String key, int defaultMs) {
    String text = Objects.requireNonNullElse(given.remove(key), defaultMs).toString().strip();
    if (!text.matches("[1-9][0-9]{0,8}")) {
      throw new ConfigException(key, text, "use 1 to 999999999 milliseconds");
    }
    return Duration.ofMillis(Long.parseLong(text));
  }

  Deadline deadline() {
    return Deadline.after(timeout);
  }

  Duration timeout() {
    return timeout;
  }

  Duration followerWait() {
    return followerWait;
  }

  String acks() {
    return String.valueOf(given.getOrDefault("acks", "all")).strip();
  }

  boolean isReadCommitted() {
    return readCommitted;
  }

  /**
   * Whether a staleness bound also covers the writes behind an open transaction. Only an
   * application that names read_committed expects its reads to end before them.
   */
  boolean awaitsTransactions() {
    return awaitsTransactions;
  }

  boolean hasRack() {
    return !Objects.toString(given.get("client.rack"), "").isBlank();
  }

  Map<String, Object> admin() {
    Map<String, Object> configs = common("admin");
    // With Kafka's default of 30 s, one frozen broker would use up a call's whole timeout.
    configs.putIfAbsent("request.timeout.ms", 5_000);
    return configs;
  }

  Map<String, Object> producer(String acks) {
    Map<String, Object> configs = common("producer");
    configs.put("acks", acks);
    configs.putIfAbsent("linger.ms", 0);
    configs.putIfAbsent("max.block.ms", timeout.toMillis());
    return configs;
  }

  Map<String, Object> consumer(Route route) {
    Map<String, Object> configs = common("consumer");
    configs.putIfAbsent("request.timeout.ms", 5_000);
    // This also sets how often the leader chooses the preferred read replica again.
    configs.putIfAbsent("metadata.max.age.ms", 30_000);
    configs.put("group.protocol", "classic");
    configs.put("enable.auto.commit", false);
    configs.put("auto.offset.reset", "none");
    configs.put("allow.auto.create.topics", false);
    configs.put("max.poll.records", Integer.MAX_VALUE);
    // Keep the wait short, because a prefetch that waits at the log end delays the fetch after the
    // next seek.
    configs.put("fetch.max.wait.ms", 1);
    if (route != Route.NEAREST) {
      configs.remove("client.rack");
    }
    if (route == Route.SINGLE_BATCH) {
      configs.put("max.partition.fetch.bytes", 1);
    } else if (readCommitted) {
      configs.put(ISOLATION, "read_committed");
    }
    return configs;
  }

  private Map<String, Object> common(String role) {
    Map<String, Object> configs = new HashMap<>(given);
    configs.put(
        "client.id",
        given.getOrDefault("client.id", "tidemark")
            + "-"
            + role
            + "-"
            + CLIENT_SEQUENCE.incrementAndGet()
            + READ_POINTS_SUFFIX);
    configs.putIfAbsent("enable.metrics.push", false);
    return configs;
  }
}
