package dev.tidemark.freshness;

import java.util.function.Consumer;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.jspecify.annotations.Nullable;

/** A connection to one leader for read points, on which no Fetch request waits. */
@FunctionalInterface
public interface LeaderChannel {
  /** Calls back once, in a later event; with null if no response arrived within the timeout. */
  void listOffsets(
      ListOffsetsRequestData request,
      long timeoutMs,
      Consumer<@Nullable ListOffsetsResponseData> done);
}
