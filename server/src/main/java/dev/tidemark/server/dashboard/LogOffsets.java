package dev.tidemark.server.dashboard;

import dev.tidemark.server.dashboard.BrokerCalls.Peer;
import dev.tidemark.server.survey.OffsetListing;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiMessage;

/** Sends ListOffsets requests to the partitions' leaders. */
record LogOffsets(ClusterLayout layout, BrokerCalls calls) {
  private static final int VERSION = 7;

  /** Omits the partitions whose leader gives no offset. */
  Map<TopicPartition, Long> at(Set<TopicPartition> partitions, long timestamp) {
    List<Map.Entry<TopicPartition, Long>> found =
        calls.askOwners(
            partitions,
            layout::leader,
            led ->
                peer -> List.copyOf(OffsetListing.offsets(list(peer, led, timestamp)).entrySet()));
    return found.stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  /** Returns -1 if every record is older than the timestamp. */
  static long at(Peer leader, TopicPartition partition, long timestamp) throws IOException {
    var found = OffsetListing.onlyResult(list(leader, List.of(partition), timestamp));
    BrokerCalls.check(found.errorCode());
    return found.offset();
  }

  private static ApiMessage list(Peer leader, List<TopicPartition> partitions, long timestamp)
      throws IOException {
    return leader.call(OffsetListing.request(partitions, timestamp), VERSION);
  }
}
