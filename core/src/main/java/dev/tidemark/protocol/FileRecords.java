package dev.tidemark.protocol;

import dev.tidemark.env.FileSlice;
import java.io.IOException;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.network.TransferableChannel;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.DefaultRecordsSend;
import org.apache.kafka.common.record.internal.RecordsSend;
import org.apache.kafka.common.record.internal.TransferableRecords;
import org.jspecify.annotations.Nullable;

/**
 * Record batches that are sent directly from a file. {@link ResponseEncoder} extracts the file
 * slice; Kafka's own send path is never used.
 */
public final class FileRecords implements TransferableRecords {
  private final FileSlice slice;

  public FileRecords(FileSlice slice) {
    this.slice = slice;
  }

  FileSlice slice() {
    return slice;
  }

  /** Releases the file slice of records that will not be sent. */
  public void release() {
    slice.release();
  }

  /** Releases all file records of a response that will not be sent. */
  public static void releaseAll(ApiMessage response) {
    if (response instanceof FetchResponseData fetched) {
      fetched
          .responses()
          .forEach(topic -> topic.partitions().forEach(one -> releaseIfAny(one.records())));
    }
  }

  private static void releaseIfAny(@Nullable BaseRecords records) {
    if (records instanceof FileRecords file) {
      file.release();
    }
  }

  @Override
  public int sizeInBytes() {
    return slice.length();
  }

  @Override
  public RecordsSend<FileRecords> toSend() {
    return new DefaultRecordsSend<>(this);
  }

  @Override
  public int writeTo(TransferableChannel channel, int position, int length) throws IOException {
    throw new IllegalStateException("file records must be sent through ResponseEncoder");
  }
}
