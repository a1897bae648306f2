import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Unthrottled writers and readers: a thread and a connection for each partition of a topic. */
record Streams(String topic, List<String> leaders) {
  private static final int FETCH_VERSION = 11;
  private static final int FETCH_BYTES = 1 << 20;

  private interface Stream {
    long run(Wire wire, int partition) throws IOException;
  }

  /** Writes until the time is over or {@code maxRecords} are sent; returns how many were acked. */
  long produce(Batch batch, int inFlight, double seconds, long maxRecords)
      throws InterruptedException, ExecutionException {
    long endNs = System.nanoTime() + (long) (seconds * 1e9);
    long maxBatches = Math.max(1, maxRecords / batch.count() / leaders.size());
    return sumOf(
        (wire, partition) -> {
          ByteBuffer frame = batch.frame(topic, partition);
          wire.send(frame);
          long sent = 1;
          for (long acknowledged = 0; ; acknowledged++) {
            while (sent - acknowledged < inFlight && sent < maxBatches && System.nanoTime() < endNs) {
              wire.send(frame);
              sent++;
            }
            if (acknowledged == sent) {
              return acknowledged * batch.count();
            }
            Batch.requireAcknowledged(wire.receive());
          }
        });
  }

  /** Reads every partition from offset 0 to its high watermark; returns the bytes. */
  long readAll() throws InterruptedException, ExecutionException {
    return sumOf(
        (wire, partition) -> {
          FetchPartition wanted =
              new FetchPartition().setPartition(partition).setPartitionMaxBytes(FETCH_BYTES);
          FetchTopic of = new FetchTopic().setTopic(topic).setPartitions(List.of(wanted));
          FetchRequestData request =
              new FetchRequestData().setMinBytes(1).setMaxWaitMs(500).setTopics(List.of(of));
          long bytes = 0;
          PartitionData data;
          do {
            FetchResponseData response = wire.call(request, FETCH_VERSION, FetchResponseData.class);
            data = response.responses().get(0).partitions().get(0);
            if (data.errorCode() != 0) {
              throw new IOException("Fetch failed with " + Errors.forCode(data.errorCode()));
            }
            for (RecordBatch batch : ((MemoryRecords) data.records()).batches()) {
              wanted.setFetchOffset(batch.nextOffset());
              bytes += batch.sizeInBytes();
            }
          } while (wanted.fetchOffset() < data.highWatermark());
          return bytes;
        });
  }

  private long sumOf(Stream stream) throws InterruptedException, ExecutionException {
    List<FutureTask<Long>> tasks = new ArrayList<>();
    for (int i = 0; i < leaders.size(); i++) {
      int partition = i;
      FutureTask<Long> task =
          new FutureTask<>(
              () -> {
                try (Wire wire = new Wire(leaders.get(partition))) {
                  return stream.run(wire, partition);
                }
              });
      tasks.add(task);
      new Thread(task).start();
    }
    long sum = 0;
    for (FutureTask<Long> task : tasks) {
      sum += task.get();
    }
    return sum;
  }
}
