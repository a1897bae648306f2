package dev.tidemark.sim.load;

import dev.tidemark.partition.request.LostTailAccess;
import dev.tidemark.protocol.field.LostTailField;
import dev.tidemark.replica.losttail.LostTailEntry;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Draws the {@link Operator}'s requests that list, read and drop lost tails. */
final class LostTailRequests {
  /**
   * How old a lost tail must be before it is dropped. A broker lists the tail before it truncates,
   * and the checkers look for it right after the truncation.
   */
  private static final long MIN_AGE_TO_DROP_NS = 15_000_000_000L;

  private final ClusterClient client;
  private final List<String> topics;
  private final List<String> droppable;

  /** When each tail was first listed, by topic, partition and name. */
  private final Map<String, Long> listedAtNs = new LinkedHashMap<>();

  /** {@code droppable} are the topics whose checks do not need lost tails to account for losses. */
  LostTailRequests(ClusterClient client, List<String> topics, List<String> droppable) {
    this.client = client;
    this.topics = topics;
    this.droppable = droppable;
    listedAtNs.put(topics.get(0) + " 0 no-such-tail", Long.MAX_VALUE);
  }

  List<Supplier<ApiMessage>> all() {
    return List.of(this::list, this::readOrDrop);
  }

  private ApiMessage list() {
    return with(
        new DescribeLogDirsRequestData(),
        client.randomness().chance(70) ? "list" : "list " + client.pick(topics));
  }

  private ApiMessage readOrDrop() {
    Map.Entry<String, Long> tail = client.pick(List.copyOf(listedAtNs.entrySet()));
    boolean mayDrop =
        client.nowNs() - tail.getValue() > MIN_AGE_TO_DROP_NS
            && droppable.stream().anyMatch(topic -> tail.getKey().startsWith(topic + " "));
    return mayDrop
        ? with(new AlterReplicaLogDirsRequestData(), "drop " + tail.getKey())
        : with(new DescribeLogDirsRequestData(), "read " + tail.getKey() + " 0");
  }

  private static ApiMessage with(ApiMessage request, String call) {
    LostTailField.putCommand(request, call);
    return request;
  }

  /** Remembers the lost tails in the response to a list request; ignores all other responses. */
  void onResponse(ApiMessage request, ApiMessage response) {
    String call = LostTailField.commandIn(request);
    LostTailField.Result result = LostTailField.resultIn(response);
    if (call == null || !call.startsWith("list") || result == null || !result.succeeded()) {
      return;
    }
    result
        .text()
        .lines()
        .skip(1)
        .filter(line -> !line.startsWith(LostTailAccess.UNREAD))
        .map(LostTailEntry::parse)
        .forEach(tail ->
            listedAtNs.putIfAbsent(
                tail.topic() + " " + tail.partition() + " " + tail.name(), client.nowNs()));
  }
}
