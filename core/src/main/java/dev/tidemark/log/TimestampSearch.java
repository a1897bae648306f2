package dev.tidemark.log;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.log.common.TimestampedOffset;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/**
 * Finds an offset by timestamp on a background thread, since that reads old data and may decompress
 * a batch or scan a whole segment.
 */
public final class TimestampSearch {
  private TimestampSearch() {}

  /**
   * Searches as {@link LogReader#offsetForTimestamp} does, or for {@code MAX_TIMESTAMP} as {@link
   * LogReader#maxTimestamp}. One callback runs, in a later event of the log's shard.
   *
   * @param onOutdated runs if the read failed or records were removed meanwhile
   * @param onFailure receives any exception from the other two callbacks
   */
  public static void start(
      PartitionLog log,
      long timestampMs,
      long endOffsetExclusive,
      Background background,
      Consumer<@Nullable TimestampedOffset> onResult,
      Runnable onOutdated,
      Consumer<RuntimeException> onFailure) {
    LogView view = log.view();
    LogView.Read<Result> search =
        state -> search(new LogReader(state), timestampMs, endOffsetExclusive);
    // One search at a time per log directory bounds the memory for decompression.
    background.run(
        "search in " + Prefetch.logDirOf(log.dir()),
        () -> Optional.ofNullable(view.read(search)),
        Reply.<Optional<Result>>of(
                result -> {
                  if (result.isPresent() && view.isCurrent()) {
                    onResult.accept(result.get().found());
                  } else {
                    onOutdated.run();
                  }
                },
                failure -> onOutdated.run())
            .via(callback -> Failures.contain(callback, onFailure)));
  }

  private record Result(@Nullable TimestampedOffset found) {}

  private static Result search(LogReader reader, long timestampMs, long endOffsetExclusive)
      throws IOException {
    return new Result(
        timestampMs == ListOffsetsRequest.MAX_TIMESTAMP
            ? reader.maxTimestamp(endOffsetExclusive)
            : reader.offsetForTimestamp(timestampMs, endOffsetExclusive));
  }
}
