package dev.tidemark.client;

import static java.util.Objects.requireNonNull;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;

/**
 * The latest value of each key in one partition. Every update presents the token of the last
 * applied offset, so the table notices when the log is no longer the one it was built from, and
 * reloads.
 */
final class PartitionTable {
  private final TopicPartition partition;
  private final PartitionReader reader;
  private final Duration tombstoneRetention;
  private final ReentrantLock lock = new ReentrantLock();
  private final Map<ByteBuffer, byte[]> values = new HashMap<>();
  private @Nullable Token applied;
  private @Nullable ReadPoint reached;

  /** Any tombstone that the table still needs was in the log at this time, or came later. */
  private Moment tombstonesSince = Moment.now();

  PartitionTable(TopicPartition partition, PartitionReader reader, Duration tombstoneRetention) {
    this.partition = partition;
    this.reader = reader;
    this.tombstoneRetention = tombstoneRetention;
  }

  Lookup<byte[]> get(byte[] key, List<Token> tokens, @Nullable ReadPoint point, Deadline deadline) {
    try {
      if (!lock.tryLock(deadline.remainingMs(), TimeUnit.MILLISECONDS)) {
        throw deadline.expired("another read of " + partition);
      }
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    }
    try {
      Optional<Duration> staleness =
          point != null && covers(point)
              ? Optional.of(point.stalenessAt(deadline.start()))
              : catchUp(tokens, point, deadline);
      if (point != null) {
        reached = point;
        tombstonesSince = point.requestedAt();
      }
      return new Lookup<>(
          Optional.ofNullable(values.get(ByteBuffer.wrap(key))).map(byte[]::clone),
          requireNonNull(applied),
          staleness);
    } finally {
      lock.unlock();
    }
  }

  private boolean covers(ReadPoint point) {
    return reached != null
        && reached.sameEpoch(point)
        && applied != null
        && applied.offset() + 1 >= point.highWatermark();
  }

  /** Reads up to the high watermark of the first page, so that writers cannot keep it going. */
  private Optional<Duration> catchUp(
      List<Token> tokens, @Nullable ReadPoint point, Deadline deadline) {
    ReadResult first = null;
    boolean loading = false;
    while (true) {
      loading |= applied == null;
      PartitionReader.Served served = nextPage(tokens, point, deadline);
      if (served == null || (!loading && mayLackTombstones(served.page()))) {
        values.clear();
        applied = null;
        reached = null;
        first = null;
        tombstonesSince = Moment.now();
        continue;
      }
      apply(served.page());
      ReadResult result = served.result();
      first = first == null ? result : first;
      if (result.nextOffset() >= first.highWatermark()) {
        return first.staleness();
      }
      if (!result.hasMore()) {
        return result.staleness();
      }
    }
  }

  /** Returns null if the log does not continue what the table has applied. */
  private PartitionReader.@Nullable Served nextPage(
      List<Token> tokens, @Nullable ReadPoint point, Deadline deadline) {
    List<Token> required = new ArrayList<>(tokens);
    if (applied != null) {
      required.add(applied);
    }
    long offset =
        applied == null || applied.isStart() ? TidemarkClient.EARLIEST : applied.offset() + 1;
    try {
      return reader.read(
          new PartitionReader.Read(
              partition, offset, Consistency.latestPerEpoch(required), point, deadline));
    } catch (PositionException e) {
      if (e.token().filter(tokens::contains).isPresent()) {
        throw e;
      }
      return null;
    } catch (OffsetOutOfRangeException e) {
      return null;
    }
  }

  private boolean mayLackTombstones(Page page) {
    boolean hasGaps =
        applied != null && page.last().offset() - applied.offset() > page.records().size();
    return hasGaps && Moment.now().since(tombstonesSince).compareTo(tombstoneRetention) >= 0;
  }

  private void apply(Page page) {
    for (ConsumerRecord<byte[], byte[]> record : page.records()) {
      // Records from before the topic became compacted may lack a key.
      if (record.key() != null) {
        values.compute(ByteBuffer.wrap(record.key()), (key, old) -> record.value());
      }
    }
    if (applied == null || !page.last().isStart()) {
      applied = page.last();
    }
  }
}
