package dev.tidemark.client;

import dev.tidemark.client.ClientConfig.Route;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Serves a read from the nearest replica if that meets the consistency level in time, or else from
 * the leader.
 */
final class PartitionReader {
  /** A read from {@code offset} that must include the tokens and reach the read point. */
  record Read(
      TopicPartition partition,
      long offset,
      List<Token> tokens,
      @Nullable ReadPoint point,
      Deadline deadline) {
    Read {
      if (offset < 0 && offset != TidemarkClient.EARLIEST) {
        throw new IllegalArgumentException(
            "The offset must be at least 0 or EARLIEST, not " + offset);
      }
      for (Token token : tokens) {
        if (token.partition() != partition.partition()) {
          throw new IllegalArgumentException(
              "The token is for partition %d, but the read is of %s. A Session keeps a token per partition."
                  .formatted(token.partition(), partition));
        }
      }
    }

    long requiredEnd() {
      return tokens.stream()
          .mapToLong(token -> token.offset() + 1)
          .reduce(point == null ? 0 : point.readableEnd(), Math::max);
    }

    boolean isOf(Uuid topicId) {
      return (point == null || point.topicId().equals(topicId))
          && tokens.stream().allMatch(token -> token.topicId().equals(topicId));
    }
  }

  /** A result, with the page that it was made from. */
  record Served(Page page, ReadResult result) {}

  /** How long reads skip a lagging follower, so that they do not all wait for it. */
  private static final Duration REDIRECT_TIME = Duration.ofSeconds(5);

  private final ClientConfig config;
  private final TopicCache topics;
  private final ReadPoints points;
  private final CursorPool cursors;
  private final Map<TopicPartition, Deadline> redirects = new ConcurrentHashMap<>();

  PartitionReader(ClientConfig config, TopicCache topics, ReadPoints points, CursorPool cursors) {
    this.config = config;
    this.topics = topics;
    this.points = points;
    this.cursors = cursors;
  }

  Served read(Read given) {
    Read read = withLocalTokens(given);
    Deadline redirect = redirects.get(read.partition());
    if (!config.hasRack() || (redirect != null && redirect.remainingMs() > 0)) {
      return readFromLeader(read);
    }
    Served result = attempt(read, Route.NEAREST);
    if (result == null) {
      result = readFromLeader(read);
      redirects.put(read.partition(), Deadline.after(REDIRECT_TIME));
    }
    return result;
  }

  /** A mirror has the offsets and epochs of its origins, so their tokens hold for it too. */
  private Read withLocalTokens(Read read) {
    if (read.tokens().isEmpty()) {
      return read;
    }
    Uuid topicId = topics.id(read.partition(), read.deadline());
    List<Token> tokens =
        read.tokens().stream()
            .map(token ->
                token.topicId().equals(topicId)
                        || !topics.hasOrigin(
                            read.partition().topic(), topicId, token.topicId(), read.deadline())
                    ? token
                    : new Token(topicId, token.partition(), token.offset(), token.leaderEpoch()))
            .toList();
    return new Read(read.partition(), read.offset(), tokens, read.point(), read.deadline());
  }

  private Served readFromLeader(Read read) {
    Served result = attempt(read, Route.LEADER);
    if (result != null) {
      return result;
    }
    return LeaderLog.query(
        read.partition(),
        points,
        cursors,
        read.deadline(),
        log -> {
          read.tokens().forEach(log::verify);
          return result(read, log.read(read.offset()), log.point(), Route.LEADER);
        });
  }

  /**
   * Tries to serve a read without requesting a new read point. Returns null if the result cannot be
   * verified.
   */
  private @Nullable Served attempt(Read read, Route route) {
    TopicPartition partition = read.partition();
    Uuid topicId = topics.id(partition, read.deadline());
    if (!read.isOf(topicId)) {
      return null;
    }
    ReadPoint newest = points.cached(partition, topicId);
    Cursor.Key key =
        new Cursor.Key(partition, topicId, newest == null ? -1 : newest.leaderEpoch(), route);
    Page page;
    try {
      page = cursors.with(key, cursor -> readAndVerify(cursor, read));
    } catch (OffsetOutOfRangeException e) {
      return null;
    }
    if (page == null || !topics.isCurrent(partition.topic(), topicId, read.deadline())) {
      return null;
    }
    boolean reached = newest != null && page.highWatermark() >= newest.readableEnd();
    return result(read, page, read.point() == null && reached ? newest : read.point(), route);
  }

  /**
   * Reads a page and then verifies the tokens. The order matters: between fetches a consumer can
   * move on to the log of a newer leader, but never back to an older one.
   */
  private @Nullable Page readAndVerify(Cursor cursor, Read read) {
    Duration wait = read.requiredEnd() == 0 ? Cursor.RESPONSE_WAIT : config.followerWait();
    Page page = cursor.read(Math.max(0, read.offset()), read.requiredEnd(), wait, read.deadline());
    if (page == null) {
      return null;
    }
    for (Token token : read.tokens()) {
      if (token.isStart() || page.proves(token)) {
        continue;
      }
      Page proof = cursor.read(token.offset(), token.offset() + 1, wait, read.deadline());
      if (proof == null || !proof.proves(token) || page.predates(token)) {
        return null;
      }
    }
    return page;
  }

  private Served result(Read read, Page page, @Nullable ReadPoint reached, Route route) {
    Token token =
        Stream.concat(Stream.of(page.last()), read.tokens().stream())
            .max(Comparator.naturalOrder())
            .orElseThrow();
    return new Served(
        page,
        new ReadResult(
            page.records(),
            page.nextOffset(),
            page.highWatermark(),
            token,
            Optional.ofNullable(reached)
                .filter(points::provesFreshness)
                .or(() -> Optional.ofNullable(read.point()))
                .map(point -> point.stalenessAt(read.deadline().start())),
            config.hasRack() && route == Route.LEADER));
  }
}
