package dev.tidemark.cli.link;

import static dev.tidemark.server.link.Calls.await;

import dev.tidemark.cli.common.Polling;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the end of the transactions that are open in a cluster. It uses only ListOffsets, since
 * Kafka before 3.0 cannot list transactions.
 */
final class OpenTransactions implements Polling.Check {
  private final Site site;

  /** The high watermarks from the start that the last stable offsets have not reached. */
  private final Map<TopicPartition, Long> marks;

  private final List<String> open = new ArrayList<>();

  OpenTransactions(Site site, List<TopicPartition> partitions)
      throws IOException, InterruptedException {
    this.site = site;
    this.marks = ends(partitions, IsolationLevel.READ_UNCOMMITTED);
  }

  @Override
  public @Nullable String missing() throws IOException, InterruptedException {
    Map<TopicPartition, Long> stable = ends(marks.keySet(), IsolationLevel.READ_COMMITTED);
    stable.entrySet().removeIf(one -> one.getValue() >= marks.getOrDefault(one.getKey(), 0L));
    marks.keySet().retainAll(stable.keySet());
    open.clear();
    stable.forEach((partition, offset) -> open.add(describe(partition, offset)));
    return open.isEmpty() ? null : open.get(0);
  }

  /** Those that were still open at the last check. */
  List<String> open() {
    return open;
  }

  static String describe(TopicPartition partition, long startOffset) {
    return "%s has an open transaction from offset %d on; let its producer end it, or see docs/run/migrate.md#hanging-transactions"
        .formatted(partition, startOffset);
  }

  private Map<TopicPartition, Long> ends(
      Collection<TopicPartition> partitions, IsolationLevel level)
      throws IOException, InterruptedException {
    Map<TopicPartition, OffsetSpec> request = new HashMap<>();
    partitions.forEach(partition -> request.put(partition, OffsetSpec.latest()));
    Map<TopicPartition, Long> ends = new HashMap<>();
    await(
            "read the end offsets of " + site.side(),
            site.admin().listOffsets(request, new ListOffsetsOptions(level)).all())
        .forEach((partition, end) -> ends.put(partition, end.offset()));
    return ends;
  }
}
