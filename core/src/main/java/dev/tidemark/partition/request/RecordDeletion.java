package dev.tidemark.partition.request;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.partition.Partitions;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.shard.Join;
import dev.tidemark.tier.ClientLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the log start offset, at most to the high watermark, and waits for the other replicas to
 * do so as well (KIP-107).
 */
final class RecordDeletion {
  private static final Logger LOG = LoggerFactory.getLogger(RecordDeletion.class);
  private static final long TO_HIGH_WATERMARK = -1;

  private final Partitions partitions;
  private final Timers timers;

  RecordDeletion(Partitions partitions, Timers timers) {
    this.partitions = partitions;
    this.timers = timers;
  }

  /**
   * Without the lease, each leader first needs a new replica round. A deletion that changes nothing
   * waits for no follower, so a deposed leader would confirm it by its old high watermark.
   */
  DelayedDeleteRecords start(
      DeleteRecordsRequestData data, Consumer<DeleteRecordsResponseData> done) {
    DeleteRecordsResponseData response = new DeleteRecordsResponseData();
    DelayedDeleteRecords waiting = new DelayedDeleteRecords(timers, () -> done.accept(response));
    List<PartitionLeader> leaders = new ArrayList<>();
    for (DeleteRecordsTopic topic : data.topics()) {
      for (DeleteRecordsPartition requested : topic.partitions()) {
        PartitionLeader leader = partitions.find(topic.name(), requested.partitionIndex());
        if (leader != null) {
          leaders.add(leader);
        }
      }
    }
    Set<PartitionLeader> unproven = new HashSet<>();
    Map<PartitionLeader, Long> committed = new HashMap<>();
    afterBackup(
        leaders,
        data.timeoutMs(),
        timeoutMs ->
            prove(
                leaders,
                unproven,
                () -> {
                  if (!waiting.isCanceled()) {
                    commitStarts(
                        data,
                        unproven,
                        committed,
                        () -> {
                          if (!waiting.isCanceled()) {
                            deleteAll(data, unproven, committed, response, waiting);
                            waiting.await(timeoutMs);
                          }
                        });
                  }
                }));
    return waiting;
  }

  /** Gives a backup that reads up to a cut at most half of the timeout, and passes on the rest. */
  private void afterBackup(List<PartitionLeader> leaders, int timeoutMs, IntConsumer next) {
    if (leaders.isEmpty()
        || !leaders.stream().allMatch(leader -> leader.cutHold().defersRemovalsOf(leader))) {
      next.accept(timeoutMs);
      return;
    }
    int halfMs = Math.max(0, timeoutMs / 2);
    Join first = Join.of(1, () -> next.accept(halfMs));
    Timers.Timer limit = timers.schedule(halfMs, first::arrive);
    leaders
        .get(0)
        .cutHold()
        .whenRemovalsResume(() -> {
          limit.cancel();
          first.arrive();
        });
  }

  private void prove(List<PartitionLeader> leaders, Set<PartitionLeader> unproven, Runnable done) {
    Join proofs = Join.of(leaders.size(), done);
    for (PartitionLeader leader : leaders) {
      partitions
          .proofs()
          .prove(
              leader,
              isProven -> {
                if (!isProven) {
                  unproven.add(leader);
                }
                proofs.arrive();
              });
    }
  }

  /** A tiered partition starts where its mark does, so the controller must commit that first. */
  private void commitStarts(
      DeleteRecordsRequestData data,
      Set<PartitionLeader> unproven,
      Map<PartitionLeader, Long> committed,
      Runnable done) {
    Join all = Join.of(1, done);
    for (DeleteRecordsTopic topic : data.topics()) {
      for (DeleteRecordsPartition requested : topic.partitions()) {
        PartitionLeader leader = partitions.find(topic.name(), requested.partitionIndex());
        if (leader != null
            && leader.log().config().isTiered()
            && check(topic.name(), requested, unproven) == Errors.NONE) {
          long offset = newStart(leader, requested);
          all.expectAnother();
          partitions
              .tiers()
              .raiseStart(
                  leader,
                  offset,
                  isCommitted -> {
                    if (isCommitted) {
                      committed.put(leader, offset);
                    }
                    all.arrive();
                  });
        }
      }
    }
    all.arrive();
  }

  private void deleteAll(
      DeleteRecordsRequestData data,
      Set<PartitionLeader> unproven,
      Map<PartitionLeader, Long> committed,
      DeleteRecordsResponseData response,
      DelayedDeleteRecords waiting) {
    for (DeleteRecordsTopic topic : data.topics()) {
      DeleteRecordsTopicResult result = new DeleteRecordsTopicResult().setName(topic.name());
      for (DeleteRecordsPartition requested : topic.partitions()) {
        DeleteRecordsPartitionResult one =
            new DeleteRecordsPartitionResult()
                .setPartitionIndex(requested.partitionIndex())
                .setLowWatermark(-1)
                .setErrorCode(check(topic.name(), requested, unproven).code());
        if (one.errorCode() == Errors.NONE.code()) {
          PartitionLeader leader =
              requireNonNull(partitions.find(topic.name(), requested.partitionIndex()));
          Long offset =
              leader.log().config().isTiered()
                  ? committed.get(leader)
                  : Long.valueOf(newStart(leader, requested));
          if (offset == null) {
            one.setErrorCode(Errors.REQUEST_TIMED_OUT.code());
          } else {
            delete(leader, offset, one, waiting);
          }
        }
        result.partitions().add(one);
      }
      response.topics().add(result);
    }
  }

  private Errors check(
      String topic, DeleteRecordsPartition requested, Set<PartitionLeader> unproven) {
    PartitionLeader partition = partitions.serving(topic, requested.partitionIndex());
    if (partition == null || partition.isStopped() || unproven.contains(partition)) {
      return partitions.missing(topic, requested.partitionIndex());
    }
    if (Topic.isInternal(topic)) {
      return Errors.INVALID_TOPIC_EXCEPTION;
    }
    if (!partition.log().config().delete()
        || (partitions.isReservedForRegistry(topic) && !partition.log().config().isRestoring())
        || partition.link().state() != TopicLink.State.WRITABLE) {
      return Errors.POLICY_VIOLATION;
    }
    long newStart = newStart(partition, requested);
    return newStart < 0 || newStart > partition.highWatermark()
        ? Errors.OFFSET_OUT_OF_RANGE
        : Errors.NONE;
  }

  private static long newStart(PartitionLeader leader, DeleteRecordsPartition requested) {
    return requested.offset() == TO_HIGH_WATERMARK ? leader.highWatermark() : requested.offset();
  }

  private void delete(
      PartitionLeader partition,
      long newStart,
      DeleteRecordsPartitionResult result,
      DelayedDeleteRecords waiting) {
    ClientLog log = partitions.clientLog(partition);
    if (log.hasHistory()) {
      result.setLowWatermark(log.startOffset()); // no later leader lacks the mark
      return;
    }
    try {
      long before = partition.log().logStartOffset();
      partition.deleteRecordsBelow(newStart);
      if (partition.log().logStartOffset() > before) {
        LOG.info(
            "[Log partition={}, dir={}] Incremented log start offset to {} due to client delete"
                + " records request",
            partition.log().id(),
            partition.log().dir().path(),
            partition.log().logStartOffset());
      }
      waiting.add(partition, newStart, result);
    } catch (LogOffsetOutOfRangeException e) {
      result.setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
    } catch (IOException e) {
      partition.log().status().failureLog().warn("DeleteRecords", e);
      result.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
    }
  }
}
