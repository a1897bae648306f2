package dev.tidemark.api;

import dev.tidemark.env.Clock;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.network.Request;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.shard.Join;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.TopicImage;

/**
 * Proves, without the lease, that this broker leads the partitions behind a request to a
 * coordinator. Used on shard 0, which owns the coordinators' topics.
 */
public final class CoordinatorProofs {
  private final PartitionRouter router;
  private final MetadataView view;
  private final Clock clock;
  private final Map<TopicPartition, Long> rejectedMs = new HashMap<>();

  /** {@code clock} is the one that the coordinators' timeouts use. */
  public CoordinatorProofs(PartitionRouter router, MetadataView view, Clock clock) {
    this.router = router;
    this.view = view;
    this.clock = clock;
  }

  /** Calls back, at once or later, with whether all of the request's partitions are proven. */
  void prove(Request request, Consumer<Boolean> done) {
    List<TopicPartition> needed = partitionsOf(request);
    List<Boolean> results = new ArrayList<>();
    Join all = Join.of(needed.size() + 1, () -> done.accept(!results.contains(false)));
    for (TopicPartition one : needed) {
      router.prove(
          one,
          isProven -> {
            results.add(isProven);
            all.arrive();
          });
    }
    all.arrive();
  }

  void onRejected(Request request) {
    for (TopicPartition one : partitionsOf(request)) {
      if (router.leads(one) && !router.mayServe(one)) {
        rejectedMs.put(one, clock.monotonicMs());
      }
    }
  }

  /** A client was not told of this coordinator, and so cannot send its heartbeats. */
  public void onWithheld(TopicPartition partition) {
    rejectedMs.put(partition, clock.monotonicMs());
  }

  /** When a request last found the partition unproven; {@link Long#MIN_VALUE} if never. */
  public long lastRejectionMs(TopicPartition partition) {
    return rejectedMs.getOrDefault(partition, Long.MIN_VALUE);
  }

  private List<TopicPartition> partitionsOf(Request request) {
    CoordinatorKeys named = CoordinatorKeys.of(request);
    TopicImage topic = view.image().topics().getTopic(named.topic());
    // Without the topic, a key maps to a partition that is not led here.
    int count = topic == null ? 1 : topic.partitions().size();
    List<String> keys = named.keys();
    IntStream indexes =
        keys == null
            ? IntStream.range(0, count)
            : keys.stream().mapToInt(key -> Utils.abs(key.hashCode()) % count).distinct();
    return indexes
        .mapToObj(index -> new TopicPartition(named.topic(), index))
        .filter(one -> keys != null || router.leads(one))
        .toList();
  }
}
