package dev.tidemark.server.dashboard;

import dev.tidemark.server.dashboard.BrokerCalls.Peer;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.Parameters;
import dev.tidemark.server.records.FetchedRecords;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/**
 * Reads whole records from a partition's leader. The routes under {@code /v1} redirect if this
 * broker has no replica, and a page cannot follow a redirect to another origin.
 */
record RecordsPage(ClusterLayout layout, BrokerCalls calls) {
  private static final int FETCH_BYTES = 256 << 10;

  /**
   * Starts at {@code offset} or {@code timestamp}, moved into the log; without them, near its end.
   */
  HttpReply read(Parameters parameters, int maxRecords, boolean showsAborted) {
    TopicPartition partition = parameters.partition();
    return calls.require(
        layout.requireLeader(partition),
        leader -> {
          long start = LogOffsets.at(leader, partition, ListOffsetsRequest.EARLIEST_TIMESTAMP);
          long end = LogOffsets.at(leader, partition, ListOffsetsRequest.LATEST_TIMESTAMP);
          long wanted = end - maxRecords;
          if (parameters.has("offset")) {
            wanted = parameters.number("offset", 0, Long.MAX_VALUE);
          } else if (parameters.has("timestamp")) {
            long found =
                LogOffsets.at(leader, partition, parameters.number("timestamp", 0, Long.MAX_VALUE));
            wanted = found < 0 ? end : found;
          }
          long offset = Math.max(start, Math.min(end, wanted));
          ByteBuffer batches =
              offset == end
                  ? ByteBuffer.allocate(0)
                  : fetch(leader, partition, offset, showsAborted);
          return HttpReply.json(
              HttpResponseStatus.OK,
              json -> {
                FetchedRecords.write(json, batches, offset, maxRecords);
                json.writeNumberField("offset", offset);
                json.writeNumberField("logStartOffset", start);
                json.writeNumberField("highWatermark", end);
                json.writeNumberField(
                    "partitions", layout.requireTopic(partition.topic()).partitions().size());
              });
        });
  }

  private static ByteBuffer fetch(
      Peer leader, TopicPartition partition, long offset, boolean showsAborted) throws IOException {
    FetchedBatches fetched = FetchedBatches.from(leader, partition, offset, FETCH_BYTES);
    ByteBuffer shown = ByteBuffer.allocate(fetched.bytes().remaining());
    fetched.batches().stream()
        .filter(one -> showsAborted || one.visibility() != FetchedBatches.Visibility.ABORTED)
        .forEach(one -> shown.put(one.bytes().duplicate()));
    return shown.flip();
  }
}
