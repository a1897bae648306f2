package dev.tidemark.replica.fetch;

import dev.tidemark.replica.PolledLeader;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A connection to one leader broker. Each callback runs at most once, on the caller's shard, after
 * the call has returned. It may never run.
 */
public interface LeaderConnection {
  /** Sends a Fetch request, connecting first if necessary. */
  void fetch(FetchRequestData request, FetchReply reply);

  /** Gets a partition's log start and end offsets from the leader (ListOffsets as a replica). */
  void fetchOffsetRange(ListOffsetsQuery query, OffsetsReply reply);

  /**
   * Gets a partition's log start offset, and where {@code epoch} ends in the leader's log; null
   * after any error.
   */
  void fetchLogStart(ListOffsetsQuery query, int epoch, Consumer<@Nullable PolledLeader> reply);

  /** Gets a snapshot of the producers below an offset; it is empty with an error. */
  void fetchProducers(ListOffsetsQuery query, long offset, BiConsumer<Errors, byte[]> reply);

  /** Closes the connection and abandons any outstanding response. */
  void drop();

  /** Receives the outcome of a fetch. */
  @FunctionalInterface
  interface FetchReply {
    /**
     * Buffers in the response are valid only during the call.
     *
     * @param response null if and only if {@code error} reports a transport error
     */
    void onReply(Errors error, @Nullable FetchResponseData response);
  }

  /** Receives a leader's log start and end offsets. */
  @FunctionalInterface
  interface OffsetsReply {
    /** With an {@code error} the offsets are -1. */
    void onReply(Errors error, long logStartOffset, long logEndOffset);
  }
}
