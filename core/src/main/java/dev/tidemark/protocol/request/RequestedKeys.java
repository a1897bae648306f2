package dev.tidemark.protocol.request;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Removes duplicate entries from a parsed request before any access rule or handler sees it. This
 * covers the lists that are keyed in the response but not in the request (see {@link KeyHashes}),
 * and those whose entries are expensive to serve. Error responses are built from the same lists, so
 * they are covered too.
 */
public final class RequestedKeys {
  /** The most distinct names in a request, since each takes a few hundred bytes in the response. */
  static final int MAX_NAMES = 100_000;

  private final BiConsumer<String, List<?>> hashes;

  private RequestedKeys(BiConsumer<String, List<?>> hashes) {
    this.hashes = hashes;
  }

  /**
   * Removes the duplicates, and throws {@link RequestLimitException} if the remaining keys exceed a
   * limit.
   */
  static void normalize(ApiMessage request) {
    boolean isReserved = request instanceof DescribeTopicPartitionsRequestData;
    KeyHashes hashes = isReserved ? KeyHashes.ofReservedResponse() : KeyHashes.ofResponse();
    new RequestedKeys((array, keys) -> hashes.add(array, keys, false)).normalizeAny(request);
  }

  /**
   * Removes the duplicates from a request that is about to be sliced. Skips the hash check, since
   * the slices do not share a hash table.
   */
  static void removeDuplicates(ApiMessage request) {
    new RequestedKeys((array, keys) -> {}).normalizeAny(request);
  }

  private void normalizeAny(ApiMessage request) {
    switch (request) {
      case MetadataRequestData data when data.topics() != null ->
          data.setTopics(
              topics(data.topics(), 1, MetadataRequestTopic::name, MetadataRequestTopic::topicId));
      case DeleteTopicsRequestData data -> {
        // Keep two copies, since the controller rejects a topic that is named twice.
        data.setTopics(topics(data.topics(), 2, DeleteTopicState::name, DeleteTopicState::topicId));
        data.setTopicNames(topics(data.topicNames(), 2, name -> name, name -> Uuid.ZERO_UUID));
      }
      case DescribeTopicPartitionsRequestData data ->
          data.setTopics(topics(data.topics(), 1, topic -> topic.name(), topic -> Uuid.ZERO_UUID));
      case DeleteGroupsRequestData data ->
          hashes.accept(
              "groups_names", data.setGroupsNames(names(data.groupsNames())).groupsNames());
      case DescribeGroupsRequestData data -> data.setGroups(names(data.groups()));
      case ConsumerGroupDescribeRequestData data -> data.setGroupIds(names(data.groupIds()));
      case ShareGroupDescribeRequestData data -> data.setGroupIds(names(data.groupIds()));
      case StreamsGroupDescribeRequestData data -> data.setGroupIds(names(data.groupIds()));
      case DescribeShareGroupOffsetsRequestData data -> {
        Set<String> seen = new HashSet<>(); // one entry can stand for all partitions of a group
        data.groups().removeIf(one -> one.topics() == null && !seen.add(one.groupId()));
      }
      case DescribeTransactionsRequestData data ->
          data.setTransactionalIds(names(data.transactionalIds()));
      case FindCoordinatorRequestData data ->
          data.setCoordinatorKeys(names(data.coordinatorKeys()));
      case DescribeConfigsRequestData data -> {
        Set<String> seen = new HashSet<>();
        data.resources().removeIf(one -> !seen.add(one.resourceType() + " " + one.resourceName()));
      }
      case JoinGroupRequestData data -> {
        // The coordinator would count each duplicate as a member that supports the protocol.
        Set<String> seen = new HashSet<>();
        var protocols =
            new JoinGroupRequestData.JoinGroupRequestProtocolCollection(
                data.protocols().size() + 1);
        data.protocols().stream()
            .filter(one -> seen.add(one.name()))
            .forEach(one -> protocols.add(one.duplicate()));
        data.setProtocols(protocols);
      }
      default -> normalizePartitions(request);
    }
  }

  private void normalizePartitions(ApiMessage request) {
    Map<String, Set<Integer>> seen = new HashMap<>();
    if (request instanceof DeleteRecordsRequestData data) {
      data.setTopics(merged(data.topics()));
    } else if (request instanceof AddPartitionsToTxnRequestData data) {
      addedPartitions(data.v3AndBelowTopics());
      data.transactions().forEach(transaction -> addedPartitions(transaction.topics()));
    } else if (request instanceof OffsetDeleteRequestData data) {
      for (var topic : data.topics()) {
        Set<Integer> ofTopic = of(seen, topic.name());
        topic.partitions().removeIf(partition -> !ofTopic.add(partition.partitionIndex()));
      }
      checkPartitions(seen);
    } else if (request instanceof DescribeProducersRequestData data) {
      data.topics().forEach(topic -> removeSeen(seen, topic.name(), topic.partitionIndexes()));
    } else if (request instanceof OffsetFetchRequestData data) {
      orEmpty(data.topics()).forEach(one -> removeSeen(seen, one.name(), one.partitionIndexes()));
      for (var group : data.groups()) {
        Map<String, Set<Integer>> ofGroup = new HashMap<>();
        orEmpty(group.topics())
            .forEach(
                one -> removeSeen(ofGroup, one.name() + one.topicId(), one.partitionIndexes()));
      }
    }
  }

  /**
   * Throws {@link RequestLimitException} if a response would list too many topics by id alone. Such
   * entries have no name, so they all collide in the response's hash table.
   */
  public static void checkUnnamed(long topicIds) {
    if (topicIds > KeyHashes.MAX_EQUAL) {
      throw new RequestLimitException(
          "the request has %d topic ids that are unknown or denied, the limit is %d; send several requests"
              .formatted(topicIds, KeyHashes.MAX_EQUAL));
    }
  }

  /** Checks the size of an error response, in which topics requested by id have no name. */
  public static void checkErrorResponse(ApiMessage request) {
    if (request instanceof MetadataRequestData data) {
      checkUnnamed(orEmpty(data.topics()).stream().filter(one -> isEmpty(one.name())).count());
    } else if (request instanceof DeleteTopicsRequestData data) {
      checkUnnamed(data.topics().stream().filter(one -> isEmpty(one.name())).count());
    } else if (request instanceof DescribeTopicPartitionsRequestData data
        && data.topics().size() > RequestSlices.MAX_ENTRIES) {
      throw RequestLimitException.tooManyEntries(RequestSlices.MAX_ENTRIES); // its table would grow
    }
  }

  private static boolean isEmpty(@Nullable String name) {
    return name == null || name.isEmpty();
  }

  private static List<String> names(List<String> names) {
    List<String> distinct = new ArrayList<>(new LinkedHashSet<>(names));
    checkCount(distinct.size());
    return distinct;
  }

  private static void checkCount(int names) {
    if (names > MAX_NAMES) {
      throw new RequestLimitException(
          "the request has %d names, the limit is %d; send several requests"
              .formatted(names, MAX_NAMES));
    }
  }

  /**
   * Keeps at most {@code maxCopies} entries per topic. Uses strings as map keys, since HashMap
   * handles their collisions efficiently.
   */
  private <T> List<T> topics(
      List<T> topics, int maxCopies, Function<T, @Nullable String> name, Function<T, Uuid> id) {
    Map<String, Integer> copies = new HashMap<>();
    List<T> kept = new ArrayList<>();
    List<String> names = new ArrayList<>();
    for (T topic : topics) {
      String named = name.apply(topic);
      boolean byId = !id.apply(topic).equals(Uuid.ZERO_UUID);
      String key = byId ? "#" + id.apply(topic) : named == null ? "" : "=" + named;
      if (copies.merge(key, 1, Integer::sum) <= maxCopies) {
        kept.add(topic);
        if (named != null && !named.isEmpty()) {
          names.add(named);
        }
      }
    }
    checkCount(kept.size());
    hashes.accept("topics", names);
    return kept;
  }

  /** Merges duplicate topics. As in Kafka, a partition's last offset wins. */
  private List<DeleteRecordsTopic> merged(List<DeleteRecordsTopic> topics) {
    Map<String, Map<Integer, DeleteRecordsPartition>> byName = new LinkedHashMap<>();
    for (DeleteRecordsTopic topic : topics) {
      var partitions = byName.computeIfAbsent(topic.name(), name -> new LinkedHashMap<>());
      topic.partitions().forEach(one -> partitions.put(one.partitionIndex(), one));
    }
    hashes.accept("topics", List.copyOf(byName.keySet()));
    List<DeleteRecordsTopic> merged = new ArrayList<>();
    byName.forEach((name, partitions) -> {
      hashes.accept("partitions", List.copyOf(partitions.keySet()));
      merged.add(
          new DeleteRecordsTopic()
              .setName(name)
              .setPartitions(new ArrayList<>(partitions.values())));
    });
    return merged;
  }

  private void addedPartitions(Collection<AddPartitionsToTxnTopic> topics) {
    Map<String, Set<Integer>> seen = new HashMap<>();
    topics.forEach(topic -> removeSeen(seen, topic.name(), topic.partitions()));
    checkPartitions(seen);
  }

  private void checkPartitions(Map<String, Set<Integer>> byTopic) {
    byTopic.values().forEach(partitions -> hashes.accept("partitions", List.copyOf(partitions)));
  }

  private static void removeSeen(
      Map<String, Set<Integer>> seen, String topic, List<Integer> partitions) {
    Set<Integer> ofTopic = of(seen, topic);
    partitions.removeIf(partition -> !ofTopic.add(partition));
  }

  private static Set<Integer> of(Map<String, Set<Integer>> seen, String topic) {
    return seen.computeIfAbsent(topic, _ -> new HashSet<>());
  }

  private static <T> List<T> orEmpty(@Nullable List<T> list) {
    return Objects.requireNonNullElse(list, List.of());
  }
}
