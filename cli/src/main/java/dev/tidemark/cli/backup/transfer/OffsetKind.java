package dev.tidemark.cli.backup.transfer;

import dev.tidemark.cli.common.FailureText;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.survey.OffsetListing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** The offsets of a partition that ListOffsets returns. */
public enum OffsetKind {
  LOG_START,
  LAST_STABLE,
  HIGH_WATERMARK;

  private static final int VERSION = 6;

  /**
   * Asks each leader once, and adds what it returns to {@code found}. Unlike the admin client, this
   * does not let one offline partition hold up the others.
   *
   * @throws IOException if a partition of a topic that still exists is missing afterwards
   */
  public Map<TopicPartition, Long> read(
      Leaders leaders, Collection<TopicFacts> topics, Map<TopicPartition, Long> found)
      throws IOException {
    leaders.refresh(topics.stream().map(TopicFacts::name).toList());
    List<TopicPartition> wanted =
        new ArrayList<>(TopicFacts.partitionsOf(topics.stream().filter(leaders::exists).toList()));
    wanted.removeIf(found::containsKey);
    Map<Node, List<TopicPartition>> byLeader = new HashMap<>();
    for (TopicPartition partition : wanted) {
      Leaders.Leader leader = leaders.find(partition);
      if (leader != null) {
        byLeader.computeIfAbsent(leader.node(), any -> new ArrayList<>()).add(partition);
      }
    }
    String reason = "";
    for (List<TopicPartition> partitions : byLeader.values()) {
      try {
        found.putAll(request(leaders, partitions));
      } catch (IOException e) {
        reason = " (" + FailureText.clause(e) + ")";
      }
    }
    wanted.removeIf(found::containsKey);
    if (!wanted.isEmpty()) {
      throw new IOException("no leader serves " + Phrases.firstAndCount(wanted) + reason);
    }
    return found;
  }

  /** Returns one partition's offset. */
  public long read(Leaders leaders, TopicPartition partition) throws IOException {
    Long offset = request(leaders, List.of(partition)).get(partition);
    if (offset == null) {
      throw new IOException("no leader serves " + partition);
    }
    return offset;
  }

  private Map<TopicPartition, Long> request(Leaders leaders, List<TopicPartition> partitions)
      throws IOException {
    Map<TopicPartition, Integer> epochs = new HashMap<>();
    for (TopicPartition partition : partitions) {
      epochs.put(partition, leaders.of(partition).epoch());
    }
    long timestamp =
        this == LOG_START
            ? ListOffsetsRequest.EARLIEST_TIMESTAMP
            : ListOffsetsRequest.LATEST_TIMESTAMP;
    var request = OffsetListing.request(partitions, timestamp, epochs);
    if (this == LAST_STABLE) {
      request.setIsolationLevel(IsolationLevel.READ_COMMITTED.id());
    }
    Node leader = leaders.of(partitions.get(0)).node();
    return OffsetListing.offsets(leaders.call(leader, request, VERSION));
  }
}
