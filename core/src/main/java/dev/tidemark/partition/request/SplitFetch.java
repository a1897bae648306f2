package dev.tidemark.partition.request;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Clock;
import dev.tidemark.protocol.FileRecords;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.shard.Failures;
import dev.tidemark.shard.ShardCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * A consumer's fetch whose partitions belong to several shards. Runs on the connection's shard.
 *
 * <p>The fetch waits in rounds. In each round, every shard waits for an equal share of the missing
 * bytes, since the total cannot be reached before at least one shard has its share. The first
 * result ends the waits of the other shards. Then the fetch completes if there are enough bytes;
 * otherwise the records are released and the next round starts.
 *
 * <p>Each shard reads up to the size limit of the whole fetch, so the joined result may exceed it.
 * In that case the first partition whose records do not fit, and all later ones, are read again by
 * a separate fetch that is limited to the remaining bytes.
 */
final class SplitFetch {
  /**
   * Each reread leaves less than a batch of the limit unused, so a further one rarely adds
   * anything.
   */
  private static final int MAX_REREADS = 4;

  private final ShardCalls<ShardPartitions> shards;
  private final Clock clock;
  private final ConsumerFetch fetch;
  private final Consumer<FetchResult> done;
  private final Consumer<RuntimeException> onFailure;
  private final Map<Integer, Part> parts = new TreeMap<>();
  private final List<Part> partOfPartition = new ArrayList<>();
  private final long deadlineMs;
  private final List<PartitionData> accepted = new ArrayList<>();
  private int rereadsLeft = MAX_REREADS;
  private @Nullable SplitFetch reread;
  private int missingResults;
  private boolean ended;

  /** The partitions of one owner. */
  private static final class Part {
    final int owner;
    final List<PartitionFetch> partitions = new ArrayList<>();
    @Nullable PartialFetch running;
    @Nullable FetchResult result;
    int bytes;
    int accepted;

    Part(int owner) {
      this.owner = owner;
    }
  }

  /** {@code owners} has the shard index of each partition of the fetch. */
  SplitFetch(
      ShardCalls<ShardPartitions> shards,
      ConsumerFetch fetch,
      int[] owners,
      Consumer<FetchResult> done,
      Consumer<RuntimeException> onFailure) {
    this.shards = shards;
    this.clock = shards.shard(shards.here()).clock();
    this.fetch = fetch;
    this.done = done;
    this.onFailure = onFailure;
    this.deadlineMs = clock.monotonicMs() + fetch.maxWaitMs();
    for (int i = 0; i < owners.length; i++) {
      Part part = parts.computeIfAbsent(owners[i], Part::new);
      part.partitions.add(fetch.partitions().get(i));
      partOfPartition.add(part);
    }
  }

  void start() {
    startRound(fetch.minBytes());
  }

  private void startRound(long missingBytes) {
    long share = (missingBytes + parts.size() - 1) / parts.size();
    int waitMs = (int) Math.max(0, deadlineMs - clock.monotonicMs());
    missingResults = parts.size();
    for (Part part : parts.values()) {
      int minBytes = (int) Math.min(Integer.MAX_VALUE, part.bytes + share);
      PartialFetch partial = new PartialFetch(fetch.part(part.partitions, minBytes, waitMs));
      part.running = partial;
      Runnable start =
          () ->
              shards.<FetchResult>await(
                  part.owner, partial::start, result -> deliver(part, result), this::fail);
      if (!Failures.contain(start, this::fail)) {
        return;
      }
    }
  }

  /**
   * Handles a result in an event of its own. A result from this shard must be deferred, because it
   * may arrive while a leader is notifying its waiters, or within the loop in {@link #startRound}.
   */
  private void deliver(Part part, FetchResult result) {
    if (part.owner == shards.here()) {
      shards.<FetchResult>onCallerShard(one -> onResult(part, one), this::fail).accept(result);
    } else {
      onResult(part, result);
    }
  }

  private void onResult(Part part, FetchResult result) {
    part.running = null;
    part.result = result;
    if (ended) {
      release(part);
    } else if (--missingResults == 0) {
      endRound();
    } else if (missingResults == parts.size() - 1) {
      forEachRunning(PartialFetch::completeNow);
    }
  }

  private void endRound() {
    long bytes = 0;
    boolean urgent = clock.monotonicMs() >= deadlineMs;
    for (Part part : parts.values()) {
      FetchResult result = requireNonNull(part.result);
      part.bytes = result.partitions().stream().mapToInt(FetchResponse::recordsSize).sum();
      bytes += part.bytes;
      urgent |= result.urgent();
    }
    if (urgent || bytes >= Math.min(fetch.minBytes(), fetch.maxBytes())) {
      complete();
    } else {
      parts.values().forEach(SplitFetch::release);
      startRound(Math.min(fetch.minBytes(), fetch.maxBytes()) - bytes);
    }
  }

  /** Applies the limits to the joined result, in the order of the request. */
  private void complete() {
    long bytes = 0;
    for (Part part : partOfPartition) {
      PartitionData data = requireNonNull(part.result).partitions().get(part.accepted);
      long bytesLeft = fetch.maxBytes() - bytes;
      long limit = Math.min(part.partitions.get(part.accepted).maxBytes(), bytesLeft);
      int size = FetchResponse.recordsSize(data);
      if (size == 0 || size <= limit || (bytes == 0 && fetch.mayExceed())) {
        bytes += size;
      } else if (bytesLeft >= BatchHeader.SIZE && rereadsLeft > 0) {
        break;
      } else {
        dropRecords(data);
      }
      part.accepted++;
      accepted.add(data);
    }
    boolean needsLease = false;
    for (Part part : parts.values()) {
      needsLease |= requireNonNull(part.result).needsLease();
      countAcceptedAndReleaseRest(part);
    }
    if (accepted.size() == partOfPartition.size()) {
      finish(List.of(), needsLease);
    } else {
      readRest((int) (fetch.maxBytes() - bytes), needsLease);
    }
  }

  private void countAcceptedAndReleaseRest(Part part) {
    List<PartitionData> read = requireNonNull(part.result).partitions();
    part.result = null;
    read.subList(part.accepted, read.size()).forEach(SplitFetch::dropRecords);
    int[] sent =
        read.subList(0, part.accepted).stream()
            .mapToInt(data -> data.errorCode() == 0 ? FetchResponse.recordsSize(data) : -1)
            .toArray();
    shards.run(part.owner, owner -> owner.countFetched(part.partitions, sent));
  }

  private void readRest(int bytesLeft, boolean needsLease) {
    reread =
        new SplitFetch(
            shards,
            fetch.rest(accepted.size(), bytesLeft),
            partOfPartition.stream().skip(accepted.size()).mapToInt(part -> part.owner).toArray(),
            rest -> finish(rest.partitions(), needsLease || rest.needsLease()),
            this::fail);
    reread.rereadsLeft = rereadsLeft - 1;
    reread.start();
  }

  private void finish(List<PartitionData> rest, boolean needsLease) {
    List<PartitionData> all = new ArrayList<>(accepted);
    all.addAll(rest);
    accepted.clear(); // the receiver releases them
    done.accept(new FetchResult(all, needsLease));
  }

  void cancel() {
    ended = true;
    forEachRunning(PartialFetch::cancel);
    parts.values().forEach(SplitFetch::release);
    accepted.forEach(SplitFetch::dropRecords);
    if (reread != null) {
      reread.cancel();
    }
  }

  private void fail(RuntimeException cause) {
    if (!ended) {
      cancel();
      onFailure.accept(cause);
    }
  }

  private void forEachRunning(Consumer<PartialFetch> action) {
    for (Part part : parts.values()) {
      PartialFetch running = part.running;
      if (running != null) {
        shards.run(part.owner, owner -> action.accept(running));
      }
    }
  }

  private static void release(Part part) {
    if (part.result != null) {
      part.result.partitions().forEach(SplitFetch::dropRecords);
      part.result = null;
    }
  }

  private static void dropRecords(PartitionData data) {
    if (data.records() instanceof FileRecords records) {
      records.release();
      data.setRecords(ReceivedRequest.NO_RECORDS);
      if (data.abortedTransactions() != null) {
        data.setAbortedTransactions(List.of());
      }
    }
  }
}
