package dev.tidemark.link;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.protocol.batch.LegacyBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * Converts a mirror's fetched {@link LegacyBatches} in the background. They get the leader epoch of
 * the batch before them, or 0, since replicas cannot compare logs without epochs.
 */
final class LegacyConversion {
  private static final String QUEUE = "convert";

  private final PartitionLog log;
  private final Background background;
  private boolean isRunning;

  LegacyConversion(PartitionLog log, Background background) {
    this.log = log;
    this.background = background;
  }

  static boolean isNeeded(@Nullable ByteBuffer records) {
    return records != null && LegacyBatches.isAt(records, records.position());
  }

  boolean isRunning() {
    return isRunning;
  }

  /**
   * Passes on the batches from {@code startOffset} on or fails the mirror, if the ticket is still
   * valid then.
   */
  void start(
      Mirror.Ticket ticket,
      ByteBuffer records,
      long startOffset,
      Consumer<ByteBuffer> onConverted,
      Runnable wake) {
    ByteBuffer copy = ByteBuffer.allocate(records.remaining()).put(records.duplicate()).flip();
    int epoch = Math.max(0, log.epochs().epochForOffset(startOffset));
    Reply<ByteBuffer> reply =
        Reply.of(onConverted, cause -> ticket.mirror().fail(problem(startOffset, cause)));
    background.run(
        QUEUE,
        () -> convert(copy, startOffset, epoch),
        reply.via(callback -> {
          isRunning = false;
          wake.run();
          if (ticket.isValid()) {
            callback.run();
          }
        }));
    isRunning = true;
  }

  /** Kafka's readers reject damage with unchecked exceptions, which are no bugs here. */
  private static ByteBuffer convert(ByteBuffer records, long startOffset, int epoch)
      throws IOException {
    try {
      return LegacyBatches.convert(records, startOffset, epoch);
    } catch (KafkaException | IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private MirrorProblem problem(long offset, Throwable cause) {
    return new MirrorProblem(
        MirrorProblem.Kind.SOURCE_UNAVAILABLE,
        "Cannot convert the source's messages of %s from offset %d on, which have a format from before Kafka 0.11: %s. If that lasts, elect another leader at the source, or delete those records there."
            .formatted(log.id(), offset, cause.getMessage()));
  }
}
