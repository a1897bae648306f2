package dev.tidemark.server.survey;

import dev.tidemark.protocol.FetchedPartitionData;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.call.HistoryFetch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** One Fetch request for raw batches. */
public final class BatchFetch {
  private static final int FETCH_VERSION = 12;
  private static final int FETCH_BYTES = 1 << 20;
  private static final int HISTORY_WAIT_MS = 2_000;

  private BatchFetch() {}

  /** Returns up to 1 MiB of committed batches, or null at the high watermark. */
  public static @Nullable ByteBuffer from(
      Caller caller, Node leader, TopicPartition partition, long offset) throws IOException {
    return FetchedPartitionData.recordsOf(
        fetch(caller, leader, partition, offset, FETCH_BYTES, new FetchRequestData()));
  }

  /**
   * Fetches one batch as a mirror does, with {@link PrivateField#ARRIVALS} if the leader has it.
   */
  public static PartitionData firstWithArrival(
      Caller caller, Node leader, TopicPartition partition, long offset) throws IOException {
    FetchRequestData request = new FetchRequestData();
    PrivateField.ARRIVALS.putFlag(request);
    return fetch(caller, leader, partition, offset, 1, request);
  }

  private static PartitionData fetch(
      Caller caller,
      Node leader,
      TopicPartition partition,
      long offset,
      int maxBytes,
      FetchRequestData request)
      throws IOException {
    FetchPartition position =
        new FetchPartition()
            .setPartition(partition.partition())
            .setFetchOffset(offset)
            .setPartitionMaxBytes(maxBytes);
    request
        .topics()
        .add(new FetchTopic().setTopic(partition.topic()).setPartitions(List.of(position)));
    PartitionData data =
        HistoryFetch.send(request, HISTORY_WAIT_MS, one -> send(caller, leader, one));
    if (HistoryFetch.isLoading(request, data)) {
      throw new IOException(
          "%s has not downloaded offset %d from the bucket yet; try again."
              .formatted(partition, offset));
    }
    if (data.errorCode() != Errors.NONE.code()) {
      throw new IOException(
          "reading %s at offset %d failed with %s."
              .formatted(partition, offset, Errors.forCode(data.errorCode())),
          Errors.forCode(data.errorCode()).exception());
    }
    return data;
  }

  private static PartitionData send(Caller caller, Node leader, FetchRequestData request)
      throws IOException {
    FetchResponseData response =
        (FetchResponseData) caller.call(leader.host(), leader.port(), request, FETCH_VERSION);
    return response.responses().isEmpty()
        ? new PartitionData().setErrorCode(response.errorCode())
        : response.responses().get(0).partitions().get(0);
  }
}
