package dev.tidemark.client;

import dev.tidemark.client.ClientConfig.Route;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/** A consumer of one partition, used by one thread at a time. */
final class Cursor implements AutoCloseable {
  /**
   * Identifies the reads that may share a cursor. After an election or a topic's recreation, a
   * consumer's buffered records and preferred read replica may be from a log that is no longer
   * current, so a new consumer is needed.
   */
  record Key(TopicPartition partition, Uuid topicId, int leaderEpoch, Route route) {
    static Key of(TopicPartition partition, ReadPoint point, Route route) {
      return new Key(partition, point.topicId(), point.leaderEpoch(), route);
    }
  }

  /** How long a broker may take to return records that it is known to have. */
  static final Duration RESPONSE_WAIT = Duration.ofSeconds(2);

  private static final Duration POLL = Duration.ofMillis(2);
  private static final int PAGE_BYTES = 1 << 20;
  private static final int RECORD_OVERHEAD_BYTES = 64;

  /**
   * How many Fetch responses it takes to conclude that there are no records. The first response may
   * belong to an old prefetch, or only name the preferred read replica.
   */
  private static final int CONCLUSIVE_RESPONSES = 2;

  private final Key key;
  private final Consumer<byte[], byte[]> consumer;
  private final Metric fetchTotal;
  private final Deadline connecting;

  Cursor(Key key, Consumer<byte[], byte[]> consumer) {
    this.key = key;
    this.consumer = consumer;
    consumer.assign(List.of(key.partition()));
    // Count responses with this metric, because poll() does not distinguish an empty response from
    // no response.
    fetchTotal =
        consumer.metrics().values().stream()
            .filter(metric -> metric.metricName().name().equals("fetch-total"))
            .findAny()
            .orElseThrow();
    connecting = Deadline.after(RESPONSE_WAIT);
  }

  Key key() {
    return key;
  }

  /**
   * Reads until {@code requiredEnd} (exclusive) is reached or the page is full. Returns null if the
   * replica makes no progress for {@code wait}.
   */
  @Nullable Page read(long offset, long requiredEnd, Duration wait, Deadline deadline) {
    TopicPartition partition = key.partition();
    consumer.seek(partition, offset);
    List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
    Token last = Token.start(key.topicId(), partition.partition());
    long position = offset;
    long bytes = 0;
    long conclusiveAt = responses() + CONCLUSIVE_RESPONSES;
    Deadline stall = Deadline.after(wait);
    do {
      deadline.check("records of " + partition);
      boolean wasConnecting = responses() < CONCLUSIVE_RESPONSES && connecting.remainingMs() > 0;
      ConsumerRecords<byte[], byte[]> polled = consumer.poll(POLL);
      for (ConsumerRecord<byte[], byte[]> record : polled) {
        records.add(record);
        bytes += sizeOf(record);
      }
      long before = position;
      OffsetAndMetadata next = polled.nextOffsets().get(partition);
      if (next != null && next.offset() > position) {
        position = next.offset();
        last =
            new Token(
                key.topicId(), partition.partition(), position - 1, next.leaderEpoch().orElse(-1));
      }
      if (position > offset || responses() >= conclusiveAt) {
        OptionalLong lag = consumer.currentLag(partition);
        boolean complete = position >= requiredEnd && (position > offset || lag.orElse(1) <= 0);
        if (complete || bytes >= PAGE_BYTES) {
          return new Page(
              List.copyOf(records),
              position,
              Math.max(requiredEnd, position + lag.orElse(0)),
              last);
        }
      }
      // Progress extends the wait only at the leader, which has no fallback. A follower that
      // trickles records must time out.
      if (wasConnecting || (position > before && key.route() != Route.NEAREST)) {
        stall = Deadline.after(wait);
      }
    } while (stall.remainingMs() > 0);
    return null;
  }

  private long responses() {
    return ((Number) fetchTotal.metricValue()).longValue();
  }

  private static long sizeOf(ConsumerRecord<byte[], byte[]> record) {
    long bytes =
        (long) RECORD_OVERHEAD_BYTES + record.serializedKeySize() + record.serializedValueSize();
    for (Header header : record.headers()) {
      bytes += header.key().length() + (header.value() == null ? 0 : header.value().length);
    }
    return bytes;
  }

  @Override
  public void close() {
    consumer.close(CloseOptions.timeout(Duration.ZERO));
  }
}
