package dev.tidemark.server.dashboard;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.records.FetchedRecords;
import dev.tidemark.server.records.SchemaDecoding;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive records of one batch, within the limits of one read.
 *
 * @param endOffset where the slice ends, which may be sooner than was asked for
 */
record BatchSlice(List<ShownRecord> records, long endOffset) {
  /** Records that exceed the limits of a read, or are damaged, become one entry that says so. */
  static BatchSlice of(
      FetchedBatches.Batch batch,
      int partition,
      long startOffset,
      long endOffset,
      @Nullable SchemaDecoding decoding) {
    JsonNode read = read(batch, startOffset, (int) (endOffset - startOffset), decoding);
    List<ShownRecord> records = new ArrayList<>();
    if (read.has("error")) {
      records.add(
          ShownRecord.unreadable(
              startOffset, batch.maxTimestampMs(), read.path("message").asText()));
    }
    read.path("records").forEach(one -> records.add(new ShownRecord((ObjectNode) one)));
    records.removeIf(one -> one.offset() >= endOffset);
    for (ShownRecord one : records) {
      one.json().put("partition", partition);
      if (batch.visibility() != FetchedBatches.Visibility.READ) {
        one.json().put("transaction", batch.visibility().name());
      }
    }
    long nextOffset = Math.max(startOffset + 1, read.path("nextOffset").asLong());
    return new BatchSlice(records, Math.min(endOffset, nextOffset));
  }

  private static JsonNode read(
      FetchedBatches.Batch batch, long offset, int maxRecords, @Nullable SchemaDecoding decoding) {
    if (decoding != null) {
      decoding.resetLimit();
    }
    try {
      return JsonReply.parse(
          HttpReply.json(
              HttpResponseStatus.OK,
              json ->
                  FetchedRecords.write(
                      json, batch.bytes().duplicate(), offset, maxRecords, decoding)));
    } catch (HttpException e) {
      if (e.status() != HttpResponseStatus.UNPROCESSABLE_ENTITY.code()) {
        throw e;
      }
      return JsonReply.parse(e.reply());
    }
  }
}
