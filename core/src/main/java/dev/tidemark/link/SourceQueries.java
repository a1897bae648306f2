package dev.tidemark.link;

import dev.tidemark.log.epoch.EpochEnd;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest;
import org.jspecify.annotations.Nullable;

/**
 * Asks one source broker for the end offsets of epochs, for log start offsets and for read points.
 * One request of each API is in flight for all mirrors.
 */
final class SourceQueries {
  private final Set<Mirror> mirrors;
  private final SourceConnection connection;
  private final Runnable wake;
  private boolean isComparing;
  private boolean isListing;

  /** {@code point} is null in a query for the log start offset. */
  private record Listing(Mirror.Ticket ticket, @Nullable LongConsumer point) {}

  SourceQueries(Set<Mirror> mirrors, SourceConnection connection, Runnable wake) {
    this.mirrors = mirrors;
    this.connection = connection;
    this.wake = wake;
  }

  void maybeSend() {
    List<Mirror> asking = mirrors.stream().filter(Mirror::wantsQuery).toList();
    if (!isComparing) {
      compare(asking.stream().filter(one -> one.state() == Mirror.State.COMPARING).toList());
    }
    if (!isListing) {
      list(asking.stream().filter(one -> one.state() != Mirror.State.COMPARING).toList());
    }
  }

  private void compare(List<Mirror> asking) {
    if (asking.isEmpty()) {
      return;
    }
    var request =
        new OffsetForLeaderEpochRequestData()
            .setReplicaId(OffsetsForLeaderEpochRequest.CONSUMER_REPLICA_ID);
    Map<TopicPartition, Mirror.Ticket> sent = new LinkedHashMap<>();
    for (Mirror mirror : asking) {
      String name = mirror.partition().topic();
      if (request.topics().find(name) == null) {
        request.topics().add(new OffsetForLeaderTopic().setTopic(name));
      }
      request
          .topics()
          .find(name)
          .partitions()
          .add(
              new OffsetForLeaderPartition()
                  .setPartition(mirror.partition().partition())
                  .setCurrentLeaderEpoch(mirror.sourceEpoch())
                  .setLeaderEpoch(mirror.epochToCompare()));
      sent.put(mirror.partition(), mirror.ticket());
    }
    isComparing = true;
    connection.call(
        request,
        response -> {
          try {
            onEpochEnds(sent, (OffsetForLeaderEpochResponseData) response);
          } finally {
            endComparing(sent, omitted());
          }
        },
        problem -> endComparing(sent, problem));
  }

  private void onEpochEnds(
      Map<TopicPartition, Mirror.Ticket> sent, OffsetForLeaderEpochResponseData response) {
    for (var topic : response.topics()) {
      for (var end : topic.partitions()) {
        Mirror.Ticket ticket = sent.remove(new TopicPartition(topic.topic(), end.partition()));
        if (ticket != null && ticket.isValid()) {
          ticket
              .mirror()
              .onEpochEnd(
                  Errors.forCode(end.errorCode()),
                  new EpochEnd(end.leaderEpoch(), end.endOffset()));
        }
      }
    }
  }

  private void endComparing(Map<TopicPartition, Mirror.Ticket> unanswered, MirrorProblem problem) {
    isComparing = false;
    unanswered.values().forEach(ticket -> fail(ticket, problem));
    wake.run();
  }

  private void list(List<Mirror> asking) {
    if (asking.isEmpty()) {
      return;
    }
    Map<String, ListOffsetsTopic> topics = new LinkedHashMap<>();
    Map<TopicPartition, Listing> sent = new LinkedHashMap<>();
    for (Mirror mirror : asking) {
      LongConsumer point = mirror.takeWantedPoint();
      topics
          .computeIfAbsent(mirror.partition().topic(), name -> new ListOffsetsTopic().setName(name))
          .partitions()
          .add(
              new ListOffsetsPartition()
                  .setPartitionIndex(mirror.partition().partition())
                  .setCurrentLeaderEpoch(mirror.sourceEpoch())
                  .setTimestamp(
                      point == null
                          ? ListOffsetsRequest.EARLIEST_TIMESTAMP
                          : ListOffsetsRequest.LATEST_TIMESTAMP));
      sent.put(mirror.partition(), new Listing(mirror.ticket(), point));
    }
    isListing = true;
    connection.call(
        new ListOffsetsRequestData()
            .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
            .setTopics(List.copyOf(topics.values())),
        response -> {
          try {
            onOffsets(sent, (ListOffsetsResponseData) response);
          } finally {
            endListing(sent, omitted());
          }
        },
        problem -> endListing(sent, problem));
  }

  private void onOffsets(Map<TopicPartition, Listing> sent, ListOffsetsResponseData response) {
    for (var topic : response.topics()) {
      for (var listed : topic.partitions()) {
        Listing listing = sent.remove(new TopicPartition(topic.name(), listed.partitionIndex()));
        if (listing != null) {
          onOffset(listing, Errors.forCode(listed.errorCode()), listed.offset());
        }
      }
    }
  }

  private static void onOffset(Listing listing, Errors error, long offset) {
    Mirror mirror = listing.ticket.mirror();
    boolean isValid = listing.ticket.isValid();
    if (listing.point == null) {
      if (isValid) {
        mirror.onSourceStart(
            offset < 0 && error == Errors.NONE ? Errors.OFFSET_NOT_AVAILABLE : error, offset);
      }
    } else if (isValid && error == Errors.NONE) {
      mirror.onSourceHighWatermark(offset);
      listing.point.accept(offset);
    } else {
      listing.point.accept(-1); // if the error matters for copying, the next Fetch gets it too
    }
  }

  private void endListing(Map<TopicPartition, Listing> unanswered, MirrorProblem problem) {
    isListing = false;
    for (Listing listing : unanswered.values()) {
      if (listing.point != null) {
        listing.point.accept(-1);
      }
      fail(listing.ticket, problem);
    }
    wake.run();
  }

  private static void fail(Mirror.Ticket ticket, MirrorProblem problem) {
    if (ticket.isValid()) {
      ticket.mirror().fail(problem);
    }
  }

  private static MirrorProblem omitted() {
    return new MirrorProblem(
        MirrorProblem.Kind.SOURCE_UNAVAILABLE, "The source's response omits the partition.");
  }
}
