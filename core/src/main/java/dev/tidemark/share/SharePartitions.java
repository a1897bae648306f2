package dev.tidemark.share;

import static java.util.Objects.requireNonNull;

import dev.tidemark.replica.LeaderProofs;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.shard.Join;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.server.share.acknowledge.ShareAcknowledgementBatch;
import org.jspecify.annotations.Nullable;

/**
 * The share partitions that one data shard leads. Each exists while members use it or hold its
 * locks.
 */
public final class SharePartitions {
  /** Has one of the few error codes after which a consumer keeps polling. */
  static final ApiError OUT_OF_HEAP =
      new ApiError(
          Errors.REPLICA_NOT_AVAILABLE,
          "Share groups take their whole share of the broker's heap. Stop some share consumers, or raise -Xmx in TIDEMARK_HEAP_OPTS.");

  private record Key(String group, TopicIdPartition partition) {}

  private final ShareContext context;
  private final Map<Key, LedSharePartition> open = new LinkedHashMap<>();

  /**
   * The result of one pass over a fetch's partitions.
   *
   * @param partitions only those with records or an error
   * @param availableBytes what could be acquired, if the pass only counted
   */
  record Pass(Map<TopicIdPartition, PartitionData> partitions, long availableBytes) {}

  public SharePartitions(ShareContext context) {
    this.context = context;
  }

  boolean needsRounds() {
    return !context.partitions().proofs().isStrict() && !context.partitions().mayServe();
  }

  /** Calls back with the partitions that neither the lease nor a new round has proven. */
  void prove(List<TopicIdPartition> wanted, Consumer<List<TopicIdPartition>> done) {
    List<TopicIdPartition> unproven = new ArrayList<>();
    Join all = Join.of(wanted.size() + 1, () -> done.accept(unproven));
    for (TopicIdPartition id : wanted) {
      context
          .partitions()
          .proofs()
          .prove(
              context.partitions().find(id.topicId(), id.partition()),
              isProven -> {
                if (!isProven) {
                  unproven.add(id);
                }
                all.arrive();
              });
    }
    all.arrive();
  }

  /** Locks records, or with {@code onlyCounts} measures them. */
  Pass acquire(Acquisition wanted, boolean onlyCounts) {
    Map<TopicIdPartition, PartitionData> results = new LinkedHashMap<>();
    Acquisition remaining = wanted;
    long availableBytes = 0;
    for (LedSharePartition partition : join(wanted, results)) {
      availableBytes += onlyCounts ? partition.availableBytes() : 0;
      PartitionData acquired =
          onlyCounts || remaining.isSatisfied() ? null : partition.acquire(remaining);
      if (acquired != null) {
        results.put(partition.id(), acquired);
        remaining = remaining.less(acquired);
      }
    }
    return new Pass(results, availableBytes);
  }

  /** Returns the wanted partitions that are served here, and adds the others to {@code errors}. */
  private List<LedSharePartition> join(
      Acquisition wanted, Map<TopicIdPartition, PartitionData> errors) {
    List<LedSharePartition> joined = new ArrayList<>(wanted.partitions().size());
    for (TopicIdPartition id : wanted.partitions()) {
      PartitionLeader leader = context.partitions().serving(id.topicId(), id.partition());
      Key key = new Key(wanted.group(), id);
      LedSharePartition partition = find(key);
      ApiError error;
      if (leader == null || leader.isStopped()) {
        error = notServed(id);
      } else if (partition != null) {
        partition.maybeMoveCharge(wanted.holder());
        partition.join(wanted.member(), wanted.settings());
        error = partition.failure();
      } else if (context.stats().hasTooManyPartitions(wanted.holder())) {
        error = OUT_OF_HEAP;
      } else {
        partition =
            new LedSharePartition(
                context, wanted.holder(), id, leader, wanted.settings(), () -> open.remove(key));
        open.put(key, partition);
        partition.join(wanted.member(), wanted.settings());
        partition.load();
        error = partition.failure();
      }
      if (error == null) {
        joined.add(requireNonNull(partition));
      } else {
        errors.put(id, failed(error));
      }
    }
    return joined;
  }

  private @Nullable LedSharePartition find(Key key) {
    LedSharePartition partition = open.get(key);
    return partition == null || partition.failure() != null ? null : partition;
  }

  private ApiError notServed(TopicIdPartition id) {
    return new ApiError(context.partitions().missing(id.topicId(), id.partition(), -1));
  }

  static PartitionData failed(ApiError error) {
    return new PartitionData()
        .setErrorCode(error.error().code())
        .setErrorMessage(error.messageWithFallback())
        .setRecords(MemoryRecords.EMPTY);
  }

  /**
   * Calls {@code done} with the errors, if any, once a partition has failed or more is available.
   *
   * @param seenBytes what was available before; with 0, any record ends the wait
   * @return an action that cancels the wait
   */
  Runnable watch(
      Acquisition wanted, long seenBytes, Consumer<Map<TopicIdPartition, PartitionData>> done) {
    Map<TopicIdPartition, PartitionData> errors = new LinkedHashMap<>();
    Watch watch = new Watch(join(wanted, errors), seenBytes, done);
    if (errors.isEmpty()) {
      watch.start();
    } else {
      done.accept(errors);
    }
    return watch::cancel;
  }

  private static final class Watch implements Consumer<LedSharePartition> {
    private final List<LedSharePartition> partitions;
    private final long seenBytes;
    private final Consumer<Map<TopicIdPartition, PartitionData>> done;
    private boolean ended;

    Watch(
        List<LedSharePartition> partitions,
        long seenBytes,
        Consumer<Map<TopicIdPartition, PartitionData>> done) {
      this.partitions = partitions;
      this.seenBytes = seenBytes;
      this.done = done;
    }

    void start() {
      partitions.forEach(partition -> partition.watch(this));
      // A later event, so that a fetch that passes over aborted records does not recurse.
      partitions.stream()
          .filter(LedSharePartition::isReady)
          .findFirst()
          .ifPresent(LedSharePartition::wakeUp);
    }

    @Override
    public void accept(LedSharePartition changed) {
      ApiError error = changed.failure();
      if (!ended
          && (error != null
              || seenBytes == 0
              || partitions.stream().mapToLong(LedSharePartition::availableBytes).sum()
                  != seenBytes)) {
        cancel();
        done.accept(
            error == null ? Map.of() : Collections.singletonMap(changed.id(), failed(error)));
      }
    }

    void cancel() {
      ended = true;
      partitions.forEach(partition -> partition.unwatch(this));
    }
  }

  /** Calls {@code done} once the acknowledgements are stored, or have failed. */
  public void acknowledge(
      String group,
      String member,
      ShareSettings settings,
      TopicIdPartition id,
      List<ShareAcknowledgementBatch> batches,
      Consumer<ApiError> done) {
    LedSharePartition partition = find(new Key(group, id));
    PartitionLeader leader = context.partitions().find(id.topicId(), id.partition());
    // They apply at once, since the member's session may close next. The result waits for the
    // proof.
    List<ApiError> results = new ArrayList<>(2);
    Join both = Join.of(1, () -> done.accept(results.get(0)));
    Consumer<Boolean> onProof =
        isProven -> {
          if (!isProven) {
            results.add(0, notServed(id));
          }
          both.arrive();
        };
    Consumer<ApiError> onStored =
        result -> {
          results.add(result);
          both.arrive();
        };
    LeaderProofs proofs = context.partitions().proofs();
    if (leader != null && proofs.awaitProof(leader, LeaderProofs.Round.NEW, onProof)) {
      both.expectAnother();
    } else if (leader == null || !proofs.mayServe(leader)) {
      done.accept(notServed(id));
      return;
    }
    if (partition == null) {
      onStored.accept(new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION)); // as in Kafka
    } else {
      partition.acknowledge(member, settings, batches, onStored);
    }
  }

  /** Records that a member's session no longer has a partition. Its locks there stay. */
  public void leave(String group, String member, ShareSettings settings, TopicIdPartition id) {
    LedSharePartition partition = find(new Key(group, id));
    if (partition != null) {
      partition.leave(member, settings, false);
    }
  }

  /** Records that a member's session has ended, and ends all of its locks. */
  public void release(String group, String member, ShareSettings settings) {
    partitionsOf(group).forEach(partition -> partition.leave(member, settings, true));
  }

  /** Ends all locks of a group as if they had timed out. */
  public void expireLocks(String group) {
    partitionsOf(group).forEach(partition -> partition.expireLocksBefore(Long.MAX_VALUE));
  }

  /** The stuck records of the first {@code limit} share partitions that have any. */
  public List<StuckRecords> stuckRecords(int limit) {
    return List.copyOf(open.values()).stream()
        .flatMap(partition -> Stream.ofNullable(partition.stuckRecords()))
        .limit(limit)
        .toList();
  }

  private List<LedSharePartition> partitionsOf(String group) {
    return open.values().stream().filter(partition -> partition.group().equals(group)).toList();
  }
}
