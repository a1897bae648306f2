package dev.tidemark.server.records;

import com.fasterxml.jackson.core.JsonGenerator;
import dev.tidemark.freshness.RecordResult.Served;
import dev.tidemark.freshness.StableRange;
import dev.tidemark.protocol.batch.StoredRecords;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes batches from a Fetch response or a lost tail as JSON, in the format and within the limits
 * of a read.
 */
public final class FetchedRecords {
  private static final int UNKNOWN = -1;

  private FetchedRecords() {}

  /** Writes the fields {@code records} and {@code nextOffset}. Ignores an incomplete last batch. */
  public static void write(JsonGenerator json, ByteBuffer batches, long startOffset, int maxRecords)
      throws IOException {
    write(json, batches, startOffset, maxRecords, null);
  }

  /** Also decodes by schemas, unless {@code decoding} is null. */
  public static void write(
      JsonGenerator json,
      ByteBuffer batches,
      long startOffset,
      int maxRecords,
      @Nullable SchemaDecoding decoding)
      throws IOException {
    long next = Math.max(startOffset, StoredRecords.nextOffset(batches));
    Served served =
        new Served(
            batches,
            startOffset,
            next,
            UNKNOWN,
            UNKNOWN,
            UNKNOWN,
            new StableRange(next, List.of()),
            null,
            UNKNOWN);
    new RecordsJson(json, served, maxRecords, false, null).with(decoding).writeRecords();
  }
}
