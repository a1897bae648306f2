package dev.tidemark.share;

import dev.tidemark.env.Shard;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.shard.Join;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.share.persister.GroupTopicPartitionData;
import org.apache.kafka.server.share.persister.PartitionData;
import org.apache.kafka.server.share.persister.PartitionInfoData;
import org.apache.kafka.server.share.persister.TopicData;

/** Makes the group coordinator's calls to share coordinators, and repeats them until a deadline. */
final class StateCalls {
  private final Shard shard;
  private final MetadataView view;
  private final ShareStateClient client;
  private final long deadlineMs;

  StateCalls(Shard shard, MetadataView view, ShareStateClient client, long timeoutMs) {
    this.shard = shard;
    this.view = view;
    this.client = client;
    this.deadlineMs = shard.clock().monotonicMs() + timeoutMs;
  }

  /** One call for each partition of a request. */
  static List<StateCall> of(StateCall.Api api, GroupTopicPartitionData<?> request) {
    List<StateCall> calls = new ArrayList<>();
    for (TopicData<?> topic : request.topicsData()) {
      for (Object one : topic.partitions()) {
        calls.add(new StateCall(api, request.groupId(), topic.topicId(), (PartitionData) one));
      }
    }
    return calls;
  }

  /** Arranges results, which are in the order of {@link #of}, like their request. */
  static <R extends PartitionInfoData> List<TopicData<R>> byTopic(
      GroupTopicPartitionData<?> request, List<PartitionData> results, Class<R> type) {
    Iterator<PartitionData> next = results.iterator();
    List<TopicData<R>> topics = new ArrayList<>();
    for (TopicData<?> topic : request.topicsData()) {
      List<R> partitions = new ArrayList<>();
      topic.partitions().forEach(one -> partitions.add(type.cast(next.next())));
      topics.add(new TopicData<>(topic.topicId(), partitions));
    }
    return topics;
  }

  /**
   * Passes the results to {@code done} in the order of the calls. Makes attempts only while {@code
   * maySend} holds.
   */
  void sendAll(List<StateCall> calls, BooleanSupplier maySend, Consumer<List<PartitionData>> done) {
    List<PartitionData> results = new ArrayList<>(calls.stream().map(StateCall::data).toList());
    Join all = Join.of(calls.size() + 1, () -> done.accept(results));
    for (int i = 0; i < calls.size(); i++) {
      int index = i;
      send(
          calls.get(i),
          maySend,
          0,
          result -> {
            results.set(index, result);
            all.arrive();
          });
    }
    all.arrive();
  }

  private void send(
      StateCall call, BooleanSupplier maySend, int failures, Consumer<PartitionData> done) {
    Consumer<PartitionData> onResult =
        result -> {
          if (!call.isRetriable(result, view.image())) {
            done.accept(result);
          } else if (shard.clock().monotonicMs() < deadlineMs) {
            shard
                .timers()
                .schedule(Backoff.delayMs(failures), () -> send(call, maySend, failures + 1, done));
          } else {
            done.accept(
                call.failed(
                    Errors.COORDINATOR_NOT_AVAILABLE,
                    "The share coordinator is not available: " + result.errorMessage()));
          }
        };
    if (maySend.getAsBoolean()) {
      client.send(call, onResult);
    } else {
      onResult.accept(call.failed(Errors.NOT_COORDINATOR, "this broker has lost its lease"));
    }
  }
}
