package dev.tidemark.share;

import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.server.share.persister.PartitionData;

/**
 * Reads a share partition's stored state, which also fences earlier leaders. A new group's start
 * offset is stored before anything is delivered. Kafka stores it only with the first
 * acknowledgement, so that a failover before that moves {@code latest} past undelivered records.
 */
final class StateLoad {
  private final PartitionEvents events;
  private final String group;
  private final TopicIdPartition id;
  private final int leaderEpoch;
  private final long startTimestamp;
  private final Consumer<PartitionData> done;

  /** {@code done} receives the state with a start offset, or an error. */
  StateLoad(
      PartitionEvents events,
      String group,
      TopicIdPartition id,
      int leaderEpoch,
      long startTimestamp,
      Consumer<PartitionData> done) {
    this.events = events;
    this.group = group;
    this.id = id;
    this.leaderEpoch = leaderEpoch;
    this.startTimestamp = startTimestamp;
    this.done = done;
  }

  void start() {
    events.callState(
        call(StateCall.Api.READ, 0, -1),
        stored -> {
          if (stored.errorCode() != Errors.NONE.code() || stored.startOffset() >= 0) {
            done.accept(stored);
          } else {
            findStart(stored.stateEpoch(), startTimestamp, 0);
          }
        });
  }

  private void findStart(int stateEpoch, long timestamp, int failures) {
    events
        .context()
        .router()
        .listOffset(
            LatestOffsets.query(id.topicPartition(), timestamp),
            events.callback(found -> {
              if (found.errorCode() != Errors.NONE.code()) {
                events.retry(failures, () -> findStart(stateEpoch, timestamp, failures + 1));
              } else if (found.offset() < 0) { // all records are older
                findStart(stateEpoch, ListOffsetsRequest.LATEST_TIMESTAMP, failures);
              } else {
                StateCall write = call(StateCall.Api.WRITE, stateEpoch, found.offset());
                events.callState(
                    write,
                    result ->
                        done.accept(
                            result.errorCode() == Errors.NONE.code() ? write.data() : result));
              }
            }),
            events::fail);
  }

  private StateCall call(StateCall.Api api, int stateEpoch, long startOffset) {
    return new StateCall(
        api,
        group,
        id.topicId(),
        new PartitionData(
            id.partition(),
            stateEpoch,
            startOffset,
            0,
            Errors.NONE.code(),
            null,
            leaderEpoch,
            List.of()));
  }
}
