package dev.tidemark.partition;

import dev.tidemark.log.AbortedTxn;
import dev.tidemark.log.LogRead;
import dev.tidemark.log.OffsetOutOfRange;
import dev.tidemark.protocol.FileRecords;
import dev.tidemark.protocol.LegacyErrors;
import dev.tidemark.protocol.ReceivedRequest;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/** One pass over the partitions of a consumer fetch, which reads what is available now. The first batch is returned even if it exceeds the size limits, so that the consumer always makes progress. The limits apply to the rest. */
final class FetchAttempt {
  /** One partition's part of the response. */
  record Part(PartitionData data, @Nullable PartitionReplica partition) {}

  private final Partitions partitions;
  private final FetchReader reader;
  private final ReplicaSelector readReplicas;
  private final Function<PartitionReplica, Errors> staleness;
  private final boolean mayExceed;
  private final List<Part> parts = new ArrayList<>();
  private int bytesLeft;
  private int bytes;
  private boolean answerNow;
  private boolean isLeaders;

  FetchAttempt(
      Partitions partitions,
      ConsumerFetch fetch,
      ReplicaSelector readReplicas,
      Function<PartitionReplica, Errors> staleness) {
    this.staleness = staleness;
    this.partitions = partitions;
    this.bytesLeft = fetch.maxBytes();
    this.mayExceed = fetch.mayExceed();
    this.reader = fetch.reader();
    this.readReplicas = readReplicas;
  }

  List<Part> parts() {
    return parts;
  }

  /** Bytes of records found. */
  int bytes() {
    return bytes;
  }

  /** Whether the response must not wait for more data, as after an error or a divergence. */
  boolean answerNow() {
    return answerNow;
  }

  /** What further partitions may add to the response. */
  int bytesLeft() {
    return bytesLeft;
  }

  /** Reads these partitions after those of earlier calls, which may have been in other events. */
  void readAll(List<PartitionFetch> wanted) {
    boolean mayLead = partitions.mayServe();
    for (PartitionFetch one : wanted) {
      PartitionReplica partition = find(one, mayLead);
      PartitionData data = readOrRelease(one, partition);
      data.setErrorCode(LegacyErrors.forFetch(data.errorCode(), reader.version()));
      answerNow |=
          data.errorCode() != Errors.NONE.code()
              || FetchResponse.isDivergingEpoch(data)
              || FetchResponse.isPreferredReplica(data);
      parts.add(new Part(data, partition));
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
    try {
      return read(one, partition);
    } catch (RuntimeException e) {
      release();
      throw e;
    }
  }

  private @Nullable PartitionReplica find(PartitionFetch wanted, boolean mayLead) {
    PartitionReplica role = wanted.key().roleIn(partitions);
    if (role instanceof PartitionLeader) {
      isLeaders |= mayLead;
      return mayLead ? role : null;
    }
    return reader.readsFollowers() ? role : null;
  }

  private Errors missing(PartitionFetch wanted) {
    PartitionFetch.Key key = wanted.key();
    String topic = reader.knowsTopicIds() ? partitions.topicName(key.topicId()) : key.topic();
    return topic == null
        ? Errors.UNKNOWN_TOPIC_ID
        : partitions.missing(topic, key.partition(), wanted.leaderEpoch());
  }

  private PartitionData read(PartitionFetch wanted, @Nullable PartitionReplica partition) {
    int index = wanted.key().partition();
    if (partition == null) {
      return FetchResponse.partitionResponse(index, missing(wanted));
    }
    Errors wrongEpoch = partition.checkEpoch(wanted.leaderEpoch());
    if (wrongEpoch != Errors.NONE) {
      return refused(index, wrongEpoch);
    }
    Errors tooStale = staleness.apply(partition);
    if (tooStale != Errors.NONE) {
      return refused(index, tooStale).setPreferredReadReplica(wayToLeader(partition));
    }
    try {
      return readLog(wanted, partition);
    } catch (OffsetOutOfRange e) {
      return refused(index, Errors.OFFSET_OUT_OF_RANGE);
    } catch (IOException e) {
      partition.log().faults().tell("Read at " + wanted.fetchOffset(), e);
      return refused(index, Errors.KAFKA_STORAGE_ERROR);
    }
  }

  private int wayToLeader(PartitionReplica stale) {
    return reader.mayStayAtFollower() && stale instanceof PartitionFollower follower
        ? follower.leaderId()
        : FetchResponse.INVALID_PREFERRED_REPLICA_ID;
  }

  private static PartitionData refused(int index, Errors error) {
    return FetchResponse.partitionResponse(index, error).setAbortedTransactions(null);
  }

  private PartitionData readLog(PartitionFetch wanted, PartitionReplica partition)
      throws OffsetOutOfRange, IOException {
    int elsewhere = betterElsewhere(wanted, partition);
    if (elsewhere != ReplicaSelector.HERE) {
      return sentTo(elsewhere, wanted, partition);
    }
    if (partition instanceof PartitionFollower) {
      Errors refused = partition.checkConsumerOffset(wanted.fetchOffset());
      if (refused != Errors.NONE) {
        return refused(wanted.key().partition(), refused);
      }
    }
    long lastStableOffset = partition.lastStableOffset();
    PartitionData data =
        new PartitionData()
            .setPartitionIndex(wanted.key().partition())
            .setHighWatermark(partition.highWatermark())
            .setLastStableOffset(lastStableOffset);
    if (wanted.lastFetchedEpoch() >= 0 && Divergence.fill(wanted, partition.log(), data)) {
      return data.setAbortedTransactions(null);
    }
    long end = reader.readCommitted() ? lastStableOffset : partition.highWatermark();
    int limit = Math.min(wanted.maxBytes(), bytesLeft);
    LogRead read = partition.log().read(wanted.fetchOffset(), limit, mayExceed && bytes == 0, end);
    data.setLogStartOffset(read.logStartOffset())
        .setAbortedTransactions(reader.readCommitted() ? abortedIn(read, partition) : null);
    // A fetch that the size limits cut short of the committed records does not wait for more.
    answerNow |= read.nextOffset() < end && (read.slice() != null || bytes > 0);
    if (read.slice() == null) {
      data.setRecords(ReceivedRequest.NO_RECORDS);
    } else {
      bytes += read.length();
      bytesLeft = Math.max(0, bytesLeft - read.length());
      data.setRecords(new FileRecords(read.slice()));
    }
    return data;
  }

  private int betterElsewhere(PartitionFetch wanted, PartitionReplica partition) {
    return reader.readsFollowers()
            && !reader.rack().isEmpty()
            && partition instanceof PartitionLeader leader
        ? readReplicas.choose(leader, wanted.fetchOffset(), reader.rack())
        : ReplicaSelector.HERE;
  }

  /** A response without records that redirects the consumer to its preferred read replica. */
  private static PartitionData sentTo(
      int broker, PartitionFetch wanted, PartitionReplica partition) {
    return new PartitionData()
        .setPartitionIndex(wanted.key().partition())
        .setPreferredReadReplica(broker)
        .setHighWatermark(partition.highWatermark())
        .setLastStableOffset(partition.lastStableOffset())
        .setLogStartOffset(partition.log().logStartOffset())
        .setAbortedTransactions(null)
        .setRecords(ReceivedRequest.NO_RECORDS);
  }

  /** Releases the records if the aborted transactions cannot be read, since they must not be served without them. */
  private static List<AbortedTransaction> abortedIn(LogRead read, PartitionReplica partition)
      throws IOException {
    try {
      return aborted(partition, read.startOffset(), read.nextOffset());
    } catch (IOException | RuntimeException e) {
      if (read.slice() != null) {
        read.slice().release();
      }
      throw e;
    }
  }

  private static List<AbortedTransaction> aborted(
      PartitionReplica partition, long startOffset, long endOffsetExclusive) throws IOException {
    List<AbortedTransaction> aborted = new ArrayList<>(0);
    if (endOffsetExclusive > startOffset) {
      for (AbortedTxn txn : partition.log().abortedTransactions(startOffset, endOffsetExclusive)) {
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
      replica.fetched(ok, bytes);
    } else {
      partitions.traffic().fetched(ok, bytes);
    }
  }

  /**
   * Hands the records over, and counts them in the topic metrics unless they may yet be dropped.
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
    return new FetchResult(read, isLeaders, answerNow);
  }
}
