package dev.tidemark.cli.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.OffsetListing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/**
 * Asks leaders where epochs end. Unlike ListOffsets, that includes records above the high
 * watermark.
 */
final class EpochEnds {
  private EpochEnds() {}

  /** The log end offsets of all partitions that these topics have now. */
  static Map<TopicPartition, Long> ofLogs(Site site, Collection<TopicFacts> topics)
      throws IOException {
    return offsets(fetch(site, topics, key -> Integer.MAX_VALUE));
  }

  /**
   * Those results of {@link #ofCopies} that are only upper bounds, because the log starts there
   * now.
   */
  static List<TopicPartition> inexact(Site site, Map<TopicPartition, Long> copies)
      throws IOException {
    var leaders = LeaderReports.fetch(site.calls(), List.copyOf(copies.keySet())).leaders();
    if (!leaders.keySet().containsAll(copies.keySet())) {
      throw new IOException("a partition has no leader in " + site.side());
    }
    return copies.entrySet().stream()
        .filter(end ->
            end.getValue() > 0
                && end.getValue() <= requireNonNull(leaders.get(end.getKey())).clientStartOffset())
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * For promoted topics: the offsets below which the records are the source's. See {@link
   * #inexact}.
   */
  static Map<TopicPartition, Long> ofCopies(Site site, Collection<TopicFacts> promoted)
      throws IOException {
    return offsets(lastCopies(site, promoted));
  }

  /**
   * The offsets below which promoted topics and their originals have the same records. That is less
   * than {@link #ofCopies} if the source had lost records that the mirror still had.
   */
  static Map<TopicPartition, Long> ofCommonRecords(
      Site site, Collection<TopicFacts> promoted, Site source, Collection<TopicFacts> originals)
      throws IOException {
    return common(
        lastCopies(site, promoted),
        epochs -> fetch(source, originals, key -> epochs.getOrDefault(key, Integer.MAX_VALUE)),
        epochs -> fetch(site, promoted, key -> epochs.getOrDefault(key, Integer.MAX_VALUE)));
  }

  /** One cluster's largest epochs that are at most the given ones, and their ends. */
  interface Lookup {
    Map<TopicPartition, EpochEnd> ends(Map<TopicPartition, Integer> epochs) throws IOException;
  }

  /** Asks the clusters in turns, until both name the same epoch (KIP-279). */
  static Map<TopicPartition, Long> common(
      Map<TopicPartition, EpochEnd> own, Lookup other, Lookup again) throws IOException {
    Map<TopicPartition, Long> common = offsets(own);
    Map<TopicPartition, Integer> asked = new HashMap<>();
    own.forEach((key, end) -> asked.put(key, end.epoch()));
    for (int turn = 0; !asked.isEmpty(); turn++) {
      Map<TopicPartition, EpochEnd> ends = (turn % 2 == 0 ? other : again).ends(asked);
      asked.keySet().retainAll(ends.keySet());
      for (TopicPartition key : List.copyOf(asked.keySet())) {
        EpochEnd end = requireNonNull(ends.get(key));
        common.merge(key, end.endOffsetExclusive(), Math::min);
        asked.computeIfPresent(key, (same, epoch) -> end.epoch() < epoch ? end.epoch() : null);
      }
    }
    return common;
  }

  private static Map<TopicPartition, Long> offsets(Map<TopicPartition, EpochEnd> ends) {
    Map<TopicPartition, Long> offsets = new LinkedHashMap<>();
    ends.forEach((key, end) -> offsets.put(key, end.endOffsetExclusive()));
    return offsets;
  }

  private static Map<TopicPartition, EpochEnd> lastCopies(
      Site site, Collection<TopicFacts> promoted) throws IOException {
    Map<String, Integer> firstEpochs = new HashMap<>();
    promoted.forEach(topic -> firstEpochs.put(topic.name(), topic.link().firstEpoch()));
    return fetch(site, promoted, key -> firstEpochs.getOrDefault(key.topic(), 0) - 1);
  }

  /** An epoch above a leader's own stands for that one. */
  private static Map<TopicPartition, EpochEnd> fetch(
      Site site, Collection<TopicFacts> topics, ToIntFunction<TopicPartition> epochOf)
      throws IOException {
    Map<TopicPartition, EpochEnd> ends = new LinkedHashMap<>();
    Map<Integer, OffsetForLeaderEpochRequestData> requests = new TreeMap<>();
    SortedMap<TopicPartition, PartitionFacts> partitions =
        site.calls().partitions(Site.namesOf(topics));
    for (TopicFacts topic : topics) {
      if (!partitions.containsKey(new TopicPartition(topic.name(), 0))) {
        throw new IOException("%s does not show the topic %s".formatted(site.side(), topic.name()));
      }
    }
    partitions.forEach((key, partition) -> {
      var asked =
          requests
              .computeIfAbsent(
                  partition.leader(), id -> new OffsetForLeaderEpochRequestData().setReplicaId(-1))
              .topics();
      if (asked.find(key.topic()) == null) {
        asked.add(new OffsetForLeaderTopic().setTopic(key.topic()));
      }
      asked
          .find(key.topic())
          .partitions()
          .add(
              new OffsetForLeaderPartition()
                  .setPartition(key.partition())
                  .setCurrentLeaderEpoch(partition.leaderEpoch())
                  .setLeaderEpoch(Math.min(epochOf.applyAsInt(key), partition.leaderEpoch())));
    });
    for (Node broker : site.calls().brokers()) {
      OffsetForLeaderEpochRequestData request = requests.get(broker.id());
      if (request != null) {
        var response =
            (OffsetForLeaderEpochResponseData)
                site.calls().call(broker, request, ClusterCalls.TIMEOUT_MS);
        List<TopicPartition> withoutEpochs = new ArrayList<>();
        for (var topic : response.topics()) {
          for (var one : topic.partitions()) {
            TopicPartition key = new TopicPartition(topic.topic(), one.partition());
            ClusterCalls.check(
                "OffsetForLeaderEpoch for %s in %s".formatted(key, site.side()),
                one.errorCode(),
                null);
            ends.put(key, new EpochEnd(one.leaderEpoch(), one.endOffset()));
            if (one.endOffset() < 0 && !site.calls().isTidemark()) {
              withoutEpochs.add(key);
            }
          }
        }
        highWatermarks(site, broker, withoutEpochs)
            .forEach((key, end) -> ends.put(key, new EpochEnd(epochOf.applyAsInt(key), end)));
      }
    }
    for (TopicPartition key : partitions.keySet()) {
      if (ends.getOrDefault(key, EpochEnd.UNDEFINED).endOffsetExclusive() < 0) {
        throw new IOException("%s has no leader in %s".formatted(key, site.side()));
      }
    }
    return ends;
  }

  /** Kafka keeps no epochs for a topic whose message format is from before 0.11. */
  private static Map<TopicPartition, Long> highWatermarks(
      Site site, Node leader, List<TopicPartition> partitions) throws IOException {
    Map<TopicPartition, Long> ends = new HashMap<>();
    if (partitions.isEmpty()) {
      return ends;
    }
    var request = OffsetListing.request(partitions, ListOffsetsRequest.LATEST_TIMESTAMP);
    ApiMessage response = site.calls().call(leader, request, ClusterCalls.TIMEOUT_MS);
    for (var one : OffsetListing.results(response).entrySet()) {
      ClusterCalls.check(
          "ListOffsets for %s in %s".formatted(one.getKey(), site.side()),
          one.getValue().errorCode(),
          null);
      ends.put(one.getKey(), one.getValue().offset());
    }
    return ends;
  }
}
