package dev.tidemark.bench.load;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;

/** A topic with the leader of each partition. */
public record Topic(String name, List<Endpoint> leaders) {
  public Set<TopicPartition> partitions() {
    return IntStream.range(0, leaders.size())
        .mapToObj(index -> new TopicPartition(name, index))
        .collect(Collectors.toSet());
  }
}
