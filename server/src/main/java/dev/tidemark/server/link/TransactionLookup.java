package dev.tidemark.server.link;

import static dev.tidemark.server.link.Calls.await;
import static java.util.Objects.requireNonNull;

import dev.tidemark.link.MirrorPosition;
import dev.tidemark.server.link.OpenTransaction.Evidence;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeProducersOptions;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** Lists the open transactions of mirrors, and asks the source about them. */
record TransactionLookup(Admin source, Admin local) {
  private static final int TIMEOUT_MS = 3_000;

  /** Returns each transaction with its last record's timestamp, which is negative if unknown. */
  Map<OpenTransaction, Long> find(Map<TopicPartition, MirrorPosition> mirrors)
      throws InterruptedException {
    Map<TopicPartition, List<ProducerState>> producers = producers(mirrors);
    Map<Long, Evidence> listed = new HashMap<>();
    Set<TopicPartition> unwritable;
    try {
      listed.putAll(
          list(
              producers.values().stream()
                  .flatMap(List::stream)
                  .map(ProducerState::producerId)
                  .collect(Collectors.toSet())));
      unwritable =
          underMinIsr(
              producers.entrySet().stream()
                  .filter(one ->
                      one.getValue().stream()
                          .anyMatch(producer -> !listed.containsKey(producer.producerId())))
                  .map(one -> one.getKey().topic())
                  .collect(Collectors.toSet()));
    } catch (IOException e) {
      unwritable = mirrors.keySet(); // a coordinator that does not respond may owe any marker
    }
    Map<OpenTransaction, Long> open = new HashMap<>();
    for (var mirror : producers.entrySet()) {
      Evidence unlisted =
          unwritable.contains(mirror.getKey()) ? Evidence.MARKER_DUE : Evidence.NONE;
      for (ProducerState producer : mirror.getValue()) {
        open.put(
            new OpenTransaction(
                mirror.getKey(),
                producer.currentTransactionStartOffset().orElseThrow(),
                listed.getOrDefault(producer.producerId(), unlisted)),
            producer.lastTimestamp());
      }
    }
    return open;
  }

  private Map<TopicPartition, List<ProducerState>> producers(
      Map<TopicPartition, MirrorPosition> mirrors) throws InterruptedException {
    var result =
        local.describeProducers(
            mirrors.keySet(), new DescribeProducersOptions().timeoutMs(TIMEOUT_MS));
    Map<TopicPartition, List<ProducerState>> producers = new HashMap<>();
    for (var mirror : mirrors.entrySet()) {
      try {
        producers.put(
            mirror.getKey(),
            await("describe the producers", result.partitionResult(mirror.getKey()))
                .activeProducers()
                .stream()
                .filter(one -> one.currentTransactionStartOffset().isPresent())
                .toList());
      } catch (IOException e) {
        // The last stable offset still shows where the oldest transaction starts.
        producers.put(
            mirror.getKey(),
            List.of(
                new ProducerState(
                    -1,
                    -1,
                    -1,
                    -1,
                    OptionalInt.empty(),
                    OptionalLong.of(mirror.getValue().lastStableOffset()))));
      }
    }
    return producers;
  }

  private Map<Long, Evidence> list(Set<Long> producerIds) throws IOException, InterruptedException {
    Map<Long, Evidence> listed = new HashMap<>();
    if (producerIds.isEmpty()) {
      return listed;
    }
    var options =
        new ListTransactionsOptions().filterProducerIds(producerIds).timeoutMs(TIMEOUT_MS);
    try {
      for (TransactionListing one :
          await("list the transactions", source.listTransactions(options).all())) {
        listed.put(
            one.producerId(),
            switch (one.state()) {
              case ONGOING, PREPARE_ABORT, PREPARE_EPOCH_FENCE -> Evidence.UNCOMMITTED;
              case EMPTY, COMPLETE_ABORT, COMPLETE_COMMIT -> Evidence.ENDED;
              case PREPARE_COMMIT -> Evidence.MARKER_DUE;
              default -> Evidence.NONE;
            });
      }
    } catch (IOException e) {
      if (!(e.getCause() instanceof UnsupportedVersionException
          || e.getCause() instanceof AuthorizationException)) {
        throw e;
      }
    }
    return listed;
  }

  /** These partitions serve the link's fetches, but reject markers. */
  private Set<TopicPartition> underMinIsr(Set<String> topics)
      throws IOException, InterruptedException {
    Set<TopicPartition> under = new HashSet<>();
    var descriptions = await("describe the topics", source.describeTopics(topics).allTopicNames());
    List<String> degraded =
        descriptions.values().stream()
            .filter(topic ->
                topic.partitions().stream()
                    .anyMatch(one -> one.isr().size() < one.replicas().size()))
            .map(TopicDescription::name)
            .toList();
    for (TopicFacts topic :
        TopicFacts.describe(source, TopicSync.SOURCE, degraded, denial -> {}).values()) {
      int minIsr =
          Integer.parseInt(
              topic.configs().getOrDefault(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, "1"));
      for (var partition : requireNonNull(descriptions.get(topic.name())).partitions()) {
        if (partition.isr().size() < minIsr) {
          under.add(new TopicPartition(topic.name(), partition.partition()));
        }
      }
    }
    return under;
  }
}
