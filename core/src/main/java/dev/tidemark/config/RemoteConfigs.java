package dev.tidemark.config;

import dev.tidemark.metadata.RemoteKeys;
import java.util.List;

/** The broker configs of tiered storage. */
public final class RemoteConfigs {
  public static final ConfigDefinition<Long> TASK_INTERVAL_MS =
      ConfigDefinition.ofLong("remote.log.manager.task.interval.ms", 30_000L, 1);
  public static final ConfigDefinition<Integer> OBJECT_BYTES =
      ConfigDefinition.ofInt("tidemark.remote.object.bytes", 64 << 20, 1024, 1 << 30);
  public static final ConfigDefinition<Long> CACHE_BYTES =
      ConfigDefinition.ofLong("tidemark.remote.cache.bytes", -1L, -1);
  public static final ConfigDefinition<Long> MIN_LOCAL_MS =
      ConfigDefinition.ofLong("tidemark.remote.min.local.ms", 600_000L, 0);
  public static final ConfigDefinition<Long> DELETE_DELAY_MS =
      ConfigDefinition.ofLong("tidemark.remote.delete.delay.ms", 3_600_000L, 0);

  static final List<ConfigDefinition<?>> ALL =
      List.of(
          ConfigDefinition.ofText(RemoteKeys.URL, null),
          ConfigDefinition.ofText(RemoteKeys.ENDPOINT, null),
          ConfigDefinition.ofText(RemoteKeys.REGION, null),
          ConfigDefinition.ofLong("log.local.retention.ms", -2L, -2),
          ConfigDefinition.ofLong("log.local.retention.bytes", -2L, -2),
          TASK_INTERVAL_MS,
          OBJECT_BYTES,
          CACHE_BYTES,
          MIN_LOCAL_MS,
          DELETE_DELAY_MS);

  private RemoteConfigs() {}
}
