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
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;

/**
 * The latest value of each key in one partition. Every read that updates the table requires the
 * token of the last applied offset. So the table detects when the log has diverged from the one it
 * was built from, and then reloads.
 */
final class PartitionTable {
  private final TopicPartition partition;
  private final Function<PartitionReader.Read, PartitionReader.Served> reader;
  private final Duration tombstoneRetention;
  private final ReentrantLock lock = new ReentrantLock();
  private final Map<ByteBuffer, byte[]> values = new HashMap<>();
  private @Nullable Token applied;
  private @Nullable ReadPoint reached;

  /**
   * The offset, exclusive, that the table must read up to before it has every key's value. A gap in
   * a page may be a record that compaction removed because a later record has the same key, and
   * that later record is below the page's high watermark.
   */
  private long completeAt;

  /**
   * Every tombstone that the table has not applied yet was still in the log at this time, or was
   * written later.
   */
  private Moment tombstonesSince = Moment.now();

  PartitionTable(
      TopicPartition partition,
      Function<PartitionReader.Read, PartitionReader.Served> reader,
      Duration tombstoneRetention) {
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
        && applied.offset() + 1 >= Math.max(point.readableEnd(), completeAt);
  }

  /**
   * Reads pages until the table is up to date. The target is the first page's high watermark, so
   * that writers cannot prolong the loop. A page with gaps raises the target to that page's high
   * watermark.
   */
  private Optional<Duration> catchUp(
      List<Token> tokens, @Nullable ReadPoint point, Deadline deadline) {
    ReadResult first = null;
    boolean loading = false;
    while (true) {
      loading |= applied == null;
      PartitionReader.Served served = nextPage(tokens, point, deadline);
      if (served == null
          || (!loading && mayLackTombstones(served.page()))
          || endsTooEarly(served.result())) {
        values.clear();
        applied = null;
        reached = null;
        completeAt = 0;
        first = null;
        tombstonesSince = Moment.now();
        continue;
      }
      ReadResult result = served.result();
      if (applied == null || hasGaps(served.page())) {
        completeAt = Math.max(completeAt, result.highWatermark());
      }
      apply(served.page());
      first = first == null ? result : first;
      if (result.nextOffset() >= Math.max(first.highWatermark(), completeAt)) {
        return first.staleness();
      }
      if (!result.hasMore()) {
        return result.staleness();
      }
    }
  }

  /**
   * Whether the log ends below {@link #completeAt}. The table must then reload, because another
   * replica or a new leader may never get the records that superseded those in a gap.
   */
  private boolean endsTooEarly(ReadResult result) {
    return !result.hasMore() && result.nextOffset() < completeAt;
  }

  /**
   * Reads the next page, or returns null if the log does not continue from the last applied token.
   */
  private PartitionReader.@Nullable Served nextPage(
      List<Token> tokens, @Nullable ReadPoint point, Deadline deadline) {
    List<Token> required = new ArrayList<>(tokens);
    if (applied != null) {
      required.add(applied);
    }
    long offset =
        applied == null || applied.isStart() ? TidemarkClient.EARLIEST : applied.offset() + 1;
    try {
      return reader.apply(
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

  private boolean hasGaps(Page page) {
    return applied != null && page.last().offset() - applied.offset() > page.records().size();
  }

  private boolean mayLackTombstones(Page page) {
    return hasGaps(page) && Moment.now().since(tombstonesSince).compareTo(tombstoneRetention) >= 0;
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
