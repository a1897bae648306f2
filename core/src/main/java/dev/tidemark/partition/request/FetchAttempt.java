package dev.tidemark.partition.request;

import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.manifest.Arrival;
import dev.tidemark.partition.Partitions;
import dev.tidemark.protocol.FileRecords;
import dev.tidemark.protocol.LegacyErrors;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.Failures;
import dev.tidemark.tier.ClientLog;
import dev.tidemark.tier.HistoryException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * One pass over the partitions of a consumer fetch, which reads what is available now. The first
 * batch is returned even if it exceeds the size limits, so that the consumer always makes progress.
 * The limits apply to the rest.
 */
final class FetchAttempt {
  /** Gives a leader without a lease time for a round, and keeps its consumers from spinning. */
  private static final long PROOF_WAIT_MS = 250;

  /** One partition's part of the response. {@code awaited} is set if it lacks a download. */
  record Part(
      PartitionData data,
      @Nullable PartitionReplica partition,
      @Nullable HistoryException awaited) {}

  private final Partitions partitions;
  private final FetchReader reader;
  private final ReplicaSelector selector;
  private final Function<PartitionReplica, Errors> staleness;
  private final boolean mayExceed;
  private final List<Part> parts = new ArrayList<>();
  private @Nullable HistoryException awaited; // by the partition that was just read
  private int bytesLeft;
  private int bytes;
  private int historyBytes;
  private boolean respondNow;
  private boolean needsLease;
  private boolean hasUnprovenLeader;

  FetchAttempt(
      Partitions partitions,
      ConsumerFetch fetch,
      ReplicaSelector selector,
      Function<PartitionReplica, Errors> staleness) {
    this.staleness = staleness;
    this.partitions = partitions;
    this.bytesLeft = fetch.maxBytes();
    this.mayExceed = fetch.mayExceed();
    this.reader = fetch.reader();
    this.selector = selector;
  }

  List<Part> parts() {
    return parts;
  }

  /** Bytes of records found. */
  int bytes() {
    return bytes;
  }

  /** Whether the response must not wait for more data, as after an error or a divergence. */
  boolean respondNow() {
    return respondNow;
  }

  /** How long the fetch may wait for more data before it is read again. */
  long maxWaitMs(ConsumerFetch fetch) {
    return hasUnprovenLeader ? Math.min(PROOF_WAIT_MS, fetch.maxWaitMs()) : fetch.maxWaitMs();
  }

  /** The number of bytes that the remaining partitions may add to the response. */
  int bytesLeft() {
    return bytesLeft;
  }

  /** Reads these partitions after those of earlier calls, which may have been in other events. */
  void readAll(List<PartitionFetch> requested) {
    boolean holdsLease = partitions.mayServe();
    boolean isStrict = partitions.proofs().isStrict();
    for (PartitionFetch one : requested) {
      PartitionReplica role = one.key().roleIn(partitions);
      boolean leads = role instanceof PartitionLeader;
      boolean isUnproven =
          role instanceof PartitionLeader leader
              && !holdsLease
              && !mayReadWithoutLease(one, leader);
      needsLease |= leads && !isUnproven && isStrict;
      hasUnprovenLeader |= isUnproven;
      PartitionReplica partition = (leads ? !isUnproven : reader.readsFollowers()) ? role : null;
      awaited = null;
      PartitionData data = readOrRelease(one, partition);
      data.setErrorCode(LegacyErrors.forFetch(data.errorCode(), reader.version()));
      respondNow |=
          (data.errorCode() != Errors.NONE.code() && (isStrict || !isUnproven) && awaited == null)
              || FetchResponse.isDivergingEpoch(data)
              || FetchResponse.isPreferredReplica(data);
      parts.add(new Part(data, partition, awaited));
    }
  }

  /** Releases the records of an attempt that is not sent. */
  void release() {
    for (Part part : parts) {
      if (part.data().records() instanceof FileRecords records) {
        records.release();
      }
    }
    parts.clear();
  }

  private PartitionData readOrRelease(PartitionFetch one, @Nullable PartitionReplica partition) {
    return Failures.getOrUndo(() -> read(one, partition), this::release);
  }

  /** A consumer that is ahead may come from a successor, and must not reset or truncate. */
  private boolean mayReadWithoutLease(PartitionFetch requested, PartitionLeader leader) {
    return partitions.proofs().mayServe(leader)
        && requested.fetchOffset() <= leader.log().logEndOffset()
        && (requested.lastFetchedEpoch() <= leader.leaderEpoch() || leader.link().isMirror());
  }

  private Errors missing(PartitionFetch requested) {
    PartitionFetch.Key key = requested.key();
    String topic = reader.knowsTopicIds() ? partitions.topicName(key.topicId()) : key.topic();
    return topic == null
        ? Errors.UNKNOWN_TOPIC_ID
        : partitions.missing(topic, key.partition(), requested.leaderEpoch());
  }

  private PartitionData read(PartitionFetch requested, @Nullable PartitionReplica partition) {
    int index = requested.key().partition();
    if (partition == null) {
      return FetchResponse.partitionResponse(index, missing(requested));
    }
    Errors wrongEpoch = partition.checkEpoch(requested.leaderEpoch());
    if (wrongEpoch != Errors.NONE) {
      return errorResponse(index, wrongEpoch);
    }
    Errors tooStale = staleness.apply(partition);
    if (tooStale != Errors.NONE) {
      return errorResponse(index, tooStale)
          .setPreferredReadReplica(preferredReplicaIfStale(partition));
    }
    try {
      return readLog(requested, partition);
    } catch (LogOffsetOutOfRangeException e) {
      return errorResponse(index, Errors.OFFSET_OUT_OF_RANGE);
    } catch (HistoryException e) {
      // Even an error waits, or consumers would spin for as long as the store is down.
      awaited = e;
      return e.isPending()
          ? withoutRecords(index, partition)
          : errorResponse(index, Errors.KAFKA_STORAGE_ERROR);
    } catch (IOException e) {
      partition.log().status().failureLog().warn("Read at " + requested.fetchOffset(), e);
      return errorResponse(index, Errors.KAFKA_STORAGE_ERROR);
    }
  }

  private int preferredReplicaIfStale(PartitionReplica stale) {
    return reader.mayStayAtFollower() && stale instanceof PartitionFollower follower
        ? follower.leaderId()
        : FetchResponse.INVALID_PREFERRED_REPLICA_ID;
  }

  private static PartitionData errorResponse(int index, Errors error) {
    return FetchResponse.partitionResponse(index, error).setAbortedTransactions(null);
  }

  private PartitionData readLog(PartitionFetch requested, PartitionReplica partition)
      throws LogOffsetOutOfRangeException, IOException {
    int preferred = preferredReadReplica(requested, partition);
    if (preferred != ReplicaSelector.HERE) {
      return withoutRecords(requested.key().partition(), partition)
          .setPreferredReadReplica(preferred);
    }
    ClientLog log = partitions.clientLog(partition);
    int lastEpoch = requested.lastFetchedEpoch();
    if (EmptySourceEpochs.contains(partition, lastEpoch)) {
      lastEpoch = -1; // the log has nothing to compare it with
    }
    if (partition instanceof PartitionFollower || partition.link().isMirror()) {
      Errors offsetError =
          partition.isAheadOfMirror(lastEpoch)
              ? Errors.OFFSET_NOT_AVAILABLE
              : log.checkConsumerOffset(requested.fetchOffset());
      if (offsetError != Errors.NONE) {
        return errorResponse(requested.key().partition(), offsetError);
      }
    }
    long lastStableOffset = partition.lastStableOffset();
    PartitionData data =
        new PartitionData()
            .setPartitionIndex(requested.key().partition())
            .setHighWatermark(partition.highWatermark())
            .setLastStableOffset(lastStableOffset);
    if (lastEpoch >= 0 && Divergence.fill(requested, log, data)) {
      return data.setAbortedTransactions(null);
    }
    long end = reader.readCommitted() ? lastStableOffset : partition.highWatermark();
    int limit = Math.min(requested.maxBytes(), bytesLeft);
    boolean isHistory = log.isHistory(requested.fetchOffset());
    if (isHistory) {
      limit = Math.min(limit, partitions.tiers().downloads().maxResponseBytes() - historyBytes);
    }
    boolean atLeastOneBatch = mayExceed && bytes == 0;
    LogRead read =
        reader.purpose() == FetchReader.Purpose.RECORDS
            ? log.readRecords(
                requested.fetchOffset(), limit, atLeastOneBatch, end, reader.skipsMarkers())
            : log.read(requested.fetchOffset(), limit, atLeastOneBatch, end);
    data.setLogStartOffset(log.startOffset())
        .setAbortedTransactions(reader.readCommitted() ? abortedIn(read, log) : null);
    // If the size limits kept readable records out of the response, there is no point in waiting
    // for more.
    respondNow |= read.nextOffset() < end && (read.slice() != null || bytes > 0);
    if (read.slice() == null) {
      data.setRecords(ReceivedRequest.NO_RECORDS);
    } else {
      if (reader.purpose() == FetchReader.Purpose.MIRROR) {
        PrivateField.ARRIVALS.put(data, Arrival.toBytes(log.arrivalsOf(read)));
      }
      bytes += read.length();
      historyBytes += isHistory ? read.length() : 0;
      bytesLeft = Math.max(0, bytesLeft - read.length());
      data.setRecords(new FileRecords(read.slice()));
    }
    return data;
  }

  private int preferredReadReplica(PartitionFetch requested, PartitionReplica partition) {
    return reader.readsFollowers()
            && !reader.rack().isEmpty()
            && partition instanceof PartitionLeader leader
        ? selector.choose(leader, requested.fetchOffset(), reader.rack())
        : ReplicaSelector.HERE;
  }

  private PartitionData withoutRecords(int index, PartitionReplica partition) {
    return new PartitionData()
        .setPartitionIndex(index)
        .setHighWatermark(partition.highWatermark())
        .setLastStableOffset(partition.lastStableOffset())
        .setLogStartOffset(partitions.clientLog(partition).startOffset())
        .setAbortedTransactions(null)
        .setRecords(ReceivedRequest.NO_RECORDS);
  }

  /**
   * The aborted transactions that overlap the read. If they cannot be read, the records are
   * released, since they must not be served without that list.
   */
  private static List<AbortedTransaction> abortedIn(LogRead read, ClientLog log)
      throws IOException {
    return Failures.getOrUndo(
        () -> aborted(log, read.startOffset(), read.nextOffset()),
        () -> {
          if (read.slice() != null) {
            read.slice().release();
          }
        });
  }

  private static List<AbortedTransaction> aborted(
      ClientLog log, long startOffset, long endOffsetExclusive) throws IOException {
    List<AbortedTransaction> aborted = new ArrayList<>(0);
    if (endOffsetExclusive > startOffset) {
      for (AbortedTxn txn : log.abortedTransactions(startOffset, endOffsetExclusive)) {
        aborted.add(
            new AbortedTransaction()
                .setProducerId(txn.producerId())
                .setFirstOffset(txn.firstOffset()));
      }
    }
    return aborted;
  }

  static void count(
      Partitions partitions, @Nullable PartitionReplica replica, boolean ok, int bytes) {
    if (replica != null) {
      replica.countFetch(ok, bytes);
    } else {
      partitions.stats().countFetch(ok, bytes);
    }
  }

  /**
   * Returns the result, which takes ownership of the records. Also counts them in the topic
   * metrics, unless this is one shard's part of a fetch and so may still be dropped.
   */
  FetchResult complete(ConsumerFetch fetch) {
    List<PartitionData> read = new ArrayList<>(parts.size());
    for (Part part : parts) {
      read.add(part.data());
      if (!fetch.partial()) {
        boolean ok = part.data().errorCode() == Errors.NONE.code();
        count(partitions, part.partition(), ok, FetchResponse.recordsSize(part.data()));
      }
    }
    return new FetchResult(read, needsLease, respondNow || hasUnprovenLeader);
  }
}
