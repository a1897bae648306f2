package dev.tidemark.bench.load;

import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Unthrottled writers and readers, with one thread per connection. They send prebuilt requests,
 * because Kafka's Java client would use more CPU than the brokers being measured.
 */
public final class Streams {
  private static final int FETCH_VERSION = 11;
  private static final int FETCH_BYTES = 1 << 20;

  private Streams() {}

  private interface Client {
    long run(Wire wire, int partition) throws IOException;
  }

  interface ResponseHandler {
    void accept(ByteBuffer response) throws IOException;
  }

  /**
   * Writes for {@code seconds} or up to {@code maxRecords}; returns the number of acknowledged
   * records.
   */
  public static long produce(
      Topic topic, Batch batch, int connections, int inFlight, double seconds, long maxRecords)
      throws Exception {
    return write(
        topic, batch, connections, inFlight, seconds, maxRecords, Batch::requireAcknowledged);
  }

  /** Sends the requests of {@link #produce} to a relay, whose responses are empty. */
  public static long relay(
      Topic topic, Batch batch, int connections, int inFlight, double seconds, long maxRecords)
      throws Exception {
    return write(topic, batch, connections, inFlight, seconds, maxRecords, response -> {});
  }

  /**
   * Writes to each partition with one request in flight. Once {@code records} are acknowledged, it
   * runs {@code outage} under that load, which must close all connections. Returns the number of
   * acknowledged records.
   */
  public static long produceUntilOutage(Topic topic, Batch batch, long records, Runnable outage)
      throws Exception {
    long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(Tasks.TIMEOUT_SECONDS);
    AtomicLong acknowledged = new AtomicLong();
    AtomicBoolean hasBegun = new AtomicBoolean();
    Client writer =
        (wire, partition) -> {
          ByteBuffer frame = batch.frame(topic.name(), partition);
          try {
            while (System.nanoTime() < endNs) {
              wire.send(frame);
              Batch.requireAcknowledged(wire.receive());
              if (acknowledged.addAndGet(batch.count()) >= records && !hasBegun.getAndSet(true)) {
                outage.run();
              }
            }
          } catch (IOException e) {
            if (!hasBegun.get()) {
              throw e;
            }
          }
          return 0;
        };
    try {
      sum(topic, topic.leaders().size(), Tasks.TIMEOUT_SECONDS, writer);
    } catch (ExecutionException e) {
      // With a tiny volume, the outage can begin before the last writer has connected.
      if (!hasBegun.get() || !(e.getCause() instanceof SocketException)) {
        throw e;
      }
    }
    if (!hasBegun.get()) {
      throw new TimeoutException(
          "Only %d of %d records were acknowledged".formatted(acknowledged.get(), records));
    }
    return acknowledged.get();
  }

  private static long write(
      Topic topic,
      Batch batch,
      int connections,
      int inFlight,
      double seconds,
      long maxRecords,
      ResponseHandler handler)
      throws Exception {
    long endNs = System.nanoTime() + (long) (seconds * 1e9);
    long maxBatches = Math.max(1, maxRecords / batch.count() / connections);
    Client writer =
        (wire, partition) -> {
          ByteBuffer frame = batch.frame(topic.name(), partition);
          wire.send(frame);
          long sent = 1;
          for (long acknowledged = 0; acknowledged < sent; acknowledged++) {
            handler.accept(wire.receive());
            while (sent - acknowledged <= inFlight
                && sent < maxBatches
                && System.nanoTime() < endNs) {
              wire.send(frame);
              sent++;
            }
          }
          return sent * batch.count();
        };
    return sum(topic, connections, seconds, writer);
  }

  /**
   * Reads every partition from offset 0 to its high watermark, and returns the number of bytes
   * read.
   */
  public static long readAll(Topic topic) throws Exception {
    return sum(
        topic,
        topic.leaders().size(),
        0,
        (wire, index) -> read(wire, topic.name(), index, bytes -> true));
  }

  /**
   * Reads one partition from offset 0, for as long as {@code goesOn} holds for the bytes read so
   * far.
   */
  public static long readWhile(Topic topic, int index, LongPredicate goesOn) throws IOException {
    try (Wire wire = new Wire(topic.leaders().get(index))) {
      return read(wire, topic.name(), index, goesOn);
    }
  }

  private static long read(Wire wire, String topic, int index, LongPredicate goesOn)
      throws IOException {
    var partition = new FetchPartition().setPartition(index).setPartitionMaxBytes(FETCH_BYTES);
    var topics = List.of(new FetchTopic().setTopic(topic).setPartitions(List.of(partition)));
    var request = new FetchRequestData().setMinBytes(1).setMaxWaitMs(500).setTopics(topics);
    long bytes = 0;
    while (true) {
      var response = (FetchResponseData) wire.exchange(request, FETCH_VERSION);
      var data = response.responses().get(0).partitions().get(0);
      if (data.errorCode() != 0) {
        throw new IOException("Fetch failed with " + Errors.forCode(data.errorCode()));
      }
      for (RecordBatch batch : ((MemoryRecords) data.records()).batches()) {
        partition.setFetchOffset(batch.nextOffset());
        bytes += batch.sizeInBytes();
      }
      if (!goesOn.test(bytes) || partition.fetchOffset() >= data.highWatermark()) {
        return bytes;
      }
    }
  }

  private static long sum(Topic topic, int connections, double seconds, Client client)
      throws Exception {
    List<Callable<Long>> tasks = new ArrayList<>();
    for (int i = 0; i < connections; i++) {
      int partition = i % topic.leaders().size();
      tasks.add(() -> {
        try (Wire wire = new Wire(topic.leaders().get(partition))) {
          return client.run(wire, partition);
        }
      });
    }
    return Tasks.all(seconds, tasks).stream().mapToLong(Long::longValue).sum();
  }
}
