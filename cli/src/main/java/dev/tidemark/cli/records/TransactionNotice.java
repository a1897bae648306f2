package dev.tidemark.cli.records;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToLongFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/**
 * Says on standard error that an open transaction holds records back from {@code consume}. A
 * consumer cannot tell that from the end of the log, so this compares each partition's last stable
 * offset with its high watermark.
 */
final class TransactionNotice implements AutoCloseable {
  private static final long FIRST_INTERVAL_MS = 1_000;

  /** A consumer of an idle topic may wait for days. */
  private static final long LATER_INTERVAL_MS = 5_000;

  private static final long MARKER_WAIT_MS = 500;
  private static final long MARKER_POLL_MS = 20;
  private static final int FIRST_CHECKS = 10;
  private static final int TIMEOUT_MS = 2_000;

  /** Each partition is named once, and only so many. */
  private static final int MAX_NOTICES = 10;

  /** A transaction that was open from {@code startOffset} on, with the high watermark then. */
  record Open(long startOffset, long highWatermark) {}

  private final ScheduledExecutorService watcher = Executors.newSingleThreadScheduledExecutor();
  private final Admin admin;
  private final Set<TopicPartition> reported = new HashSet<>();
  private volatile List<TopicPartition> partitions = List.of();
  private String remedy = "add --isolation-level read_uncommitted";
  private CompletableFuture<Map<TopicPartition, Open>> atStart =
      CompletableFuture.completedFuture(Map.of());

  TransactionNotice(Properties configs) {
    this.admin = Admin.create(configs);
  }

  /** Call at most once. */
  void watch(Collection<TopicPartition> read) {
    partitions = List.copyOf(read);
    atStart = CompletableFuture.supplyAsync(this::find, watcher);
    var _ = atStart.thenAccept(open -> checkLater(open, 0));
  }

  /** Like {@link #watch}, unless the share group reads open transactions. */
  void watchFor(String shareGroup, Collection<TopicPartition> read) {
    remedy = "set the group's share.isolation.level";
    var resource = new ConfigResource(ConfigResource.Type.GROUP, shareGroup);
    var _ =
        admin
            .describeConfigs(List.of(resource))
            .all()
            .whenComplete((configs, denied) -> {
              ConfigEntry level =
                  configs == null || !configs.containsKey(resource)
                      ? null
                      : configs.get(resource).get("share.isolation.level");
              if (!watcher.isShutdown()
                  && (level == null || !"read_uncommitted".equalsIgnoreCase(level.value()))) {
                watch(read);
              }
            });
  }

  private synchronized void checkLater(Map<TopicPartition, Open> before, int checks) {
    if (!watcher.isShutdown() && reported.size() < Math.min(MAX_NOTICES, partitions.size())) {
      long delayMs = checks < FIRST_CHECKS ? FIRST_INTERVAL_MS : LATER_INTERVAL_MS;
      var _ = watcher.schedule(() -> check(before, checks), delayMs, MILLISECONDS);
    }
  }

  /** A transaction that ends between two checks is no wait worth a line. */
  private void check(Map<TopicPartition, Open> before, int checks) {
    Map<TopicPartition, Open> now = find();
    now.forEach((partition, open) -> {
      Open earlier = before.get(partition);
      if (earlier != null && earlier.startOffset == open.startOffset) {
        report(partition, open);
      }
    });
    checkLater(now, Math.min(FIRST_CHECKS, checks + 1));
  }

  private synchronized void report(TopicPartition partition, Open open) {
    if (!watcher.isShutdown() && reported.size() < MAX_NOTICES && reported.add(partition)) {
      print(
          "Waiting: %s has an open transaction, which holds back its records from offset %d on"
              .formatted(partition, open.startOffset));
    }
  }

  /**
   * Gives the transactions that were open at the start a moment to end. A commit returns before its
   * markers are written, so a read right after it would otherwise end before its records.
   */
  void awaitMarkers() {
    Map<TopicPartition, Open> open = new HashMap<>(atStart.join());
    long endNs = System.nanoTime() + MILLISECONDS.toNanos(MARKER_WAIT_MS);
    while (!open.isEmpty() && System.nanoTime() - endNs < 0) {
      LockSupport.parkNanos(MILLISECONDS.toNanos(MARKER_POLL_MS));
      Map<TopicPartition, Long> stable = endOffsets(IsolationLevel.READ_COMMITTED);
      open.entrySet()
          .removeIf(one -> stable.getOrDefault(one.getKey(), 0L) >= one.getValue().highWatermark);
    }
  }

  /**
   * Warns of the partitions whose read has ended before records that an open transaction held back.
   *
   * @param asOfStart whether the read was to end where the partitions did at its start
   */
  void warnOfOmitted(boolean asOfStart, ToLongFunction<TopicPartition> positions) {
    (asOfStart ? atStart.join() : find())
        .entrySet().stream()
            .filter(one -> positions.applyAsLong(one.getKey()) < one.getValue().highWatermark)
            .limit(MAX_NOTICES)
            .forEach(one ->
                print(
                    "Warning: the read of %s has ended at an open transaction, without the records from offset %d on"
                        .formatted(one.getKey(), one.getValue().startOffset)));
  }

  private void print(String text) {
    System.err.println(text + "; see 'tidemark transaction list', or " + remedy + ".");
  }

  /**
   * The starts that a consumer cannot look up, since it sees no offset behind an open transaction.
   *
   * @param spec the latest offset, or a time
   */
  Map<TopicPartition, Long> startsBehindOpen(OffsetSpec spec) {
    Map<TopicPartition, Open> open = atStart.join();
    Map<TopicPartition, Long> found = offsets(open.keySet(), spec, IsolationLevel.READ_UNCOMMITTED);
    Map<TopicPartition, Long> starts = new HashMap<>();
    open.forEach((partition, one) -> {
      long offset = found.getOrDefault(partition, one.startOffset);
      starts.put(partition, offset < 0 ? one.highWatermark : offset);
    });
    return starts;
  }

  /** Returns null if the partition has no open transaction. */
  @Nullable Open openIn(TopicPartition partition) {
    return find().get(partition);
  }

  private Map<TopicPartition, Open> find() {
    // In this order, a write between the two requests does not look like a transaction.
    Map<TopicPartition, Long> ends = endOffsets(IsolationLevel.READ_UNCOMMITTED);
    Map<TopicPartition, Open> open = new HashMap<>();
    endOffsets(IsolationLevel.READ_COMMITTED)
        .forEach((partition, stable) -> {
          long end = ends.getOrDefault(partition, stable);
          if (stable < end) {
            open.put(partition, new Open(stable, end));
          }
        });
    return open;
  }

  private Map<TopicPartition, Long> endOffsets(IsolationLevel level) {
    return offsets(partitions, OffsetSpec.latest(), level);
  }

  /** Leaves out the partitions that fail, which the command's own read reports. */
  private Map<TopicPartition, Long> offsets(
      Collection<TopicPartition> wanted, OffsetSpec spec, IsolationLevel level) {
    Map<TopicPartition, OffsetSpec> request = new HashMap<>();
    wanted.forEach(partition -> request.put(partition, spec));
    var result = admin.listOffsets(request, new ListOffsetsOptions(level).timeoutMs(TIMEOUT_MS));
    Map<TopicPartition, Long> ends = new HashMap<>();
    for (TopicPartition partition : wanted) {
      result
          .partitionResult(partition)
          .toCompletionStage()
          .thenApply(found -> Optional.of(found.offset()))
          .exceptionally(failure -> Optional.empty())
          .toCompletableFuture()
          .join()
          .ifPresent(offset -> ends.put(partition, offset));
    }
    return ends;
  }

  @Override
  public void close() {
    synchronized (this) {
      var _ = watcher.shutdownNow();
    }
    admin.close(Duration.ZERO);
  }
}
