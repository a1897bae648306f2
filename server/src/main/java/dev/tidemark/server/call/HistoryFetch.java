package dev.tidemark.server.call;

import dev.tidemark.protocol.FetchedPartitionData;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Fetches from one partition without waiting at its end, but waits for its history. A broker
 * returns no records while it downloads them, which a reader must not take for the end of the log.
 */
public final class HistoryFetch {
  /** A Fetch ends with each download: of the listing, of an object's index, and of its records. */
  private static final int MAX_WAITS = 6;

  private HistoryFetch() {}

  /** Sends a request, and returns its only partition. */
  public interface Exchange<E extends Exception> {
    PartitionData send(FetchRequestData request) throws IOException, E;
  }

  /** Sends the request, and repeats it for up to {@code waitMs} while {@link #isLoading} holds. */
  public static <E extends Exception> PartitionData send(
      FetchRequestData request, int waitMs, Exchange<E> exchange) throws IOException, E {
    PartitionData data = exchange.send(request);
    long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
    for (int waits = 0; waits < MAX_WAITS && isLoading(request, data); waits++) {
      int leftMs = (int) TimeUnit.NANOSECONDS.toMillis(deadlineNs - System.nanoTime());
      if (leftMs <= 0) {
        break;
      }
      data = exchange.send(request.duplicate().setMinBytes(1).setMaxWaitMs(leftMs));
    }
    return data;
  }

  /** Whether the response lacks records that the partition has. */
  public static boolean isLoading(FetchRequestData request, PartitionData data) {
    long offset = request.topics().get(0).partitions().get(0).fetchOffset();
    long endOffset =
        request.isolationLevel() == IsolationLevel.READ_COMMITTED.id()
            ? data.lastStableOffset()
            : data.highWatermark();
    return data.errorCode() == Errors.NONE.code()
        && offset < endOffset
        && FetchedPartitionData.recordsOf(data) == null;
  }
}
