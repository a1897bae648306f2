package dev.tidemark.config;

import java.util.List;

/** Kafka's keys for transactions; a part of {@link SupportedConfigs}. */
public final class TransactionConfigs {
  public static final ConfigDefinition<Integer> MAX_TIMEOUT_MS =
      ConfigDefinition.ofInt("transaction.max.timeout.ms", 900_000, 1);
  public static final ConfigDefinition<Integer> ID_EXPIRATION_MS =
      ConfigDefinition.ofInt("transactional.id.expiration.ms", 604_800_000, 1);
  public static final ConfigDefinition<Integer> TIMEOUT_CHECK_INTERVAL_MS =
      ConfigDefinition.ofInt(
          "transaction.abort.timed.out.transaction.cleanup.interval.ms", 10_000, 1);
  public static final ConfigDefinition<Integer> EXPIRATION_CHECK_INTERVAL_MS =
      ConfigDefinition.ofInt(
          "transaction.remove.expired.transaction.cleanup.interval.ms", 3_600_000, 1);
  public static final ConfigDefinition<Integer> CONCURRENT_WAIT_MS =
      ConfigDefinition.ofInt("add.partitions.to.txn.retry.backoff.max.ms", 100, 0);
  static final ConfigDefinition<Integer> LOG_PARTITIONS =
      ConfigDefinition.ofInt("transaction.state.log.num.partitions", 50, 1);
  static final ConfigDefinition<Integer> LOG_REPLICATION_FACTOR =
      ConfigDefinition.ofInt("transaction.state.log.replication.factor", null, 1, Short.MAX_VALUE);
  static final ConfigDefinition<Integer> LOG_MIN_ISR =
      ConfigDefinition.ofInt("transaction.state.log.min.isr", 2, 1);
  static final ConfigDefinition<Integer> LOG_SEGMENT_BYTES =
      ConfigDefinition.ofInt("transaction.state.log.segment.bytes", 104_857_600, 1);

  static final List<ConfigDefinition<?>> ALL =
      List.of(
          MAX_TIMEOUT_MS,
          ID_EXPIRATION_MS,
          TIMEOUT_CHECK_INTERVAL_MS,
          EXPIRATION_CHECK_INTERVAL_MS,
          CONCURRENT_WAIT_MS,
          LOG_PARTITIONS,
          LOG_REPLICATION_FACTOR,
          LOG_MIN_ISR,
          LOG_SEGMENT_BYTES);

  private TransactionConfigs() {}
}
