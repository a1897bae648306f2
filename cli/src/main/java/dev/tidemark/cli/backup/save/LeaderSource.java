package dev.tidemark.cli.backup.save;

import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Leaders;
import dev.tidemark.cli.backup.transfer.OffsetKind;
import dev.tidemark.cli.backup.transfer.Retries;
import dev.tidemark.protocol.FetchedPartitionData;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.server.call.HistoryFetch;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/** Fetches as a consumer does, by topic id, so that a re-created topic is never mistaken for it. */
record LeaderSource(Leaders leaders, Retries retries, TopicFacts topic, TopicPartition partition)
    implements LogSource {
  private static final int FETCH_VERSION = 13;
  private static final int FETCH_BYTES = 512 << 10;
  private static final int HISTORY_WAIT_MS = 5_000;

  @Override
  public Read read(long offset, boolean onlyOne) throws ClusterException, InterruptedException {
    return retries.call(
        "read %s at offset %d".formatted(partition, offset),
        () -> {
          try {
            return fetch(offset, onlyOne ? 1 : FETCH_BYTES);
          } catch (IOException e) {
            leaders.refresh(List.of(topic.name()));
            throw leaders.exists(topic)
                ? e
                : new IOException("the topic was deleted", new InvalidTopicException(topic.name()));
          }
        });
  }

  private Read fetch(long offset, int maxBytes) throws IOException, InterruptedException {
    Leaders.Leader leader = leaders.of(partition);
    var position =
        new FetchPartition()
            .setPartition(partition.partition())
            .setCurrentLeaderEpoch(leader.epoch())
            .setFetchOffset(offset)
            .setPartitionMaxBytes(maxBytes);
    var request = new FetchRequestData();
    request.topics().add(new FetchTopic().setTopicId(topic.id()).setPartitions(List.of(position)));
    PartitionData data = HistoryFetch.send(request, HISTORY_WAIT_MS, one -> send(leader, one));
    if (data.errorCode() != Errors.OFFSET_OUT_OF_RANGE.code()
        && data.errorCode() != Errors.OFFSET_NOT_AVAILABLE.code()) {
      ClusterCalls.check("Fetch", data.errorCode(), null);
    }
    List<ByteBuffer> batches = split(data, offset);
    if (!batches.isEmpty()) {
      return new Read(leader.epoch(), data.logStartOffset(), data.highWatermark(), batches);
    }
    // A new leader's Fetch response may have too low a high watermark, but ListOffsets never does.
    long startOffset = OffsetKind.LOG_START.read(leaders, partition);
    long highWatermark = OffsetKind.HIGH_WATERMARK.read(leaders, partition);
    if (offset >= startOffset && offset < highWatermark) {
      throw new IOException("its leader returns no records");
    }
    return new Read(leader.epoch(), startOffset, highWatermark, batches);
  }

  private PartitionData send(Leaders.Leader leader, FetchRequestData request)
      throws IOException, InterruptedException {
    var response = (FetchResponseData) leaders.call(leader.node(), request, FETCH_VERSION);
    ClusterCalls.check("Fetch", response.errorCode(), null);
    Thread.sleep(response.throttleTimeMs());
    if (response.responses().isEmpty()) {
      throw new IOException("a quota throttles this user");
    }
    return response.responses().get(0).partitions().get(0);
  }

  private static List<ByteBuffer> split(PartitionData data, long offset) throws IOException {
    ByteBuffer records = FetchedPartitionData.recordsOf(data);
    List<ByteBuffer> batches = new ArrayList<>();
    BatchHeader batch = new BatchHeader();
    long nextOffset = 0;
    while (records != null && batch.wrap(records, records.position()).isComplete()) {
      if (batch.magic() != BatchHeader.MAGIC_V2
          || !batch.crcMatches()
          || batch.baseOffset() < nextOffset
          || batch.lastOffset() < offset
          || batch.lastOffset() >= data.highWatermark()) {
        throw new IOException("its leader sent a damaged batch; run 'tidemark verify'");
      }
      nextOffset = batch.lastOffset() + 1;
      batches.add(records.slice(batch.position(), (int) batch.sizeInBytes()));
      records.position(batch.position() + (int) batch.sizeInBytes());
    }
    return batches;
  }
}
