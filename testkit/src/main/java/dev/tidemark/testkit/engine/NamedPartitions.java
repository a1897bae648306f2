package dev.tidemark.testkit.engine;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** The partitions in a request. */
final class NamedPartitions {
  /** For a request that was not parsed. */
  static final NamedPartitions NONE = new NamedPartitions();

  private final Set<Named> all = new LinkedHashSet<>();

  /** A partition as a request names it: by topic name or, in newer versions, by topic id. */
  record Named(String topic, Uuid topicId, int partition) {
    boolean is(String wanted, int wantedPartition, TopicNames names) {
      return partition == wantedPartition && names.of(topic, topicId).equals(wanted);
    }
  }

  private NamedPartitions() {}

  /**
   * Returns the partitions of any request except Fetch. The APIs handled here must match the list
   * in {@code ClientRequests}.
   */
  static NamedPartitions of(ApiMessage request) {
    NamedPartitions named = new NamedPartitions();
    if (request instanceof ProduceRequestData data) {
      data.topicData()
          .forEach(t -> named.add(t.name(), t.topicId(), t.partitionData(), p -> p.index()));
    } else if (request instanceof ListOffsetsRequestData data) {
      data.topics().forEach(t -> named.add(t.name(), t.partitions(), p -> p.partitionIndex()));
    } else if (request instanceof OffsetCommitRequestData data) {
      data.topics()
          .forEach(t -> named.add(t.name(), t.topicId(), t.partitions(), p -> p.partitionIndex()));
    } else if (request instanceof OffsetFetchRequestData data) {
      named.addAll(data);
    } else if (request instanceof OffsetDeleteRequestData data) {
      data.topics().forEach(t -> named.add(t.name(), t.partitions(), p -> p.partitionIndex()));
    } else if (request instanceof OffsetForLeaderEpochRequestData data) {
      data.topics().forEach(t -> named.add(t.topic(), t.partitions(), p -> p.partition()));
    } else if (request instanceof DeleteRecordsRequestData data) {
      data.topics().forEach(t -> named.add(t.name(), t.partitions(), p -> p.partitionIndex()));
    } else if (request instanceof DescribeProducersRequestData data) {
      data.topics().forEach(t -> named.add(t.name(), t.partitionIndexes(), p -> p));
    }
    return named;
  }

  /**
   * Returns the fetch session's partitions after the given Fetch. An incremental Fetch lists only
   * the changes (KIP-227).
   */
  NamedPartitions followedBy(FetchRequestData fetch) {
    NamedPartitions next = new NamedPartitions();
    if (fetch.sessionEpoch() > 0) {
      next.all.addAll(all);
    }
    for (var topic : fetch.forgottenTopicsData()) {
      topic
          .partitions()
          .forEach(one -> next.all.remove(new Named(topic.topic(), topic.topicId(), one)));
    }
    fetch
        .topics()
        .forEach(t -> next.add(t.topic(), t.topicId(), t.partitions(), p -> p.partition()));
    return next;
  }

  /**
   * Adds the partitions of an OffsetFetch request. A request for all offsets of a group names no
   * partition.
   */
  private void addAll(OffsetFetchRequestData request) {
    if (request.topics() != null) {
      request.topics().forEach(t -> add(t.name(), t.partitionIndexes(), p -> p));
    }
    for (var group : request.groups()) {
      if (group.topics() != null) {
        group.topics().forEach(t -> add(t.name(), t.topicId(), t.partitionIndexes(), p -> p));
      }
    }
  }

  private <P> void add(String topic, List<P> partitions, ToIntFunction<P> index) {
    add(topic, Uuid.ZERO_UUID, partitions, index);
  }

  private <P> void add(String topic, Uuid topicId, List<P> partitions, ToIntFunction<P> index) {
    partitions.forEach(one -> all.add(new Named(topic, topicId, index.applyAsInt(one))));
  }

  List<Named> all() {
    return List.copyOf(all);
  }

  boolean contains(String topic, int partition, TopicNames names) {
    return all.stream().anyMatch(one -> one.is(topic, partition, names));
  }
}
