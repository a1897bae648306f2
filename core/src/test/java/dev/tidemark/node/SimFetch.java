package dev.tidemark.node;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

/** Builds a consumer's Fetch request. By default it does not wait. */
public final class SimFetch {
  private static final short LAST_VERSION_WITH_NAMES = 12;

  private final FetchRequestData data =
      new FetchRequestData().setReplicaId(-1).setMaxBytes(1 << 20).setMinBytes(1).setMaxWaitMs(0);

  /** Fetches partition 0 of a topic from {@code offset}. */
  public static SimFetch of(String topic, long offset) {
    return new SimFetch().and(topic, 0, offset);
  }

  /** Adds another partition. */
  public SimFetch and(String topic, int partition, long offset) {
    data.topics()
        .add(
            new FetchTopic()
                .setTopic(topic)
                .setPartitions(
                    List.of(
                        new FetchPartition()
                            .setPartition(partition)
                            .setFetchOffset(offset)
                            .setPartitionMaxBytes(1 << 20))));
    return this;
  }

  /** Waits for {@code minBytes}, for at most {@code maxWaitMs}. */
  public SimFetch waitFor(int minBytes, int maxWaitMs) {
    data.setMinBytes(minBytes).setMaxWaitMs(maxWaitMs);
    return this;
  }

  public SimFetch readCommitted() {
    data.setIsolationLevel((byte) 1);
    return this;
  }

  public FetchRequest request() {
    return new FetchRequest(data, LAST_VERSION_WITH_NAMES);
  }

  /** The partitions of a response, in order. */
  public static List<PartitionData> parts(FetchResponse answer) {
    return answer.data().responses().stream()
        .flatMap(topic -> topic.partitions().stream())
        .toList();
  }

  /** The offsets of the records in one partition of a response. */
  public static List<Long> offsets(PartitionData part) {
    List<Long> offsets = new ArrayList<>();
    for (Record record : FetchResponse.recordsOrFail(part).records()) {
      offsets.add(record.offset());
    }
    return offsets;
  }
}
