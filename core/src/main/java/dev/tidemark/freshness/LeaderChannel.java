package dev.tidemark.freshness;

import java.util.function.Consumer;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.jspecify.annotations.Nullable;

/** A separate connection to one leader, so that read point requests do not wait behind a Fetch. */
@FunctionalInterface
public interface LeaderChannel {
  /** Calls back once, in a later event; with null if no response arrived within the timeout. */
  void listOffsets(
      ListOffsetsRequestData request,
      long timeoutMs,
      Consumer<@Nullable ListOffsetsResponseData> done);
}
