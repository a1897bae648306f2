import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Sends 100 B records with acks=all at a fixed rate, whether or not earlier ones are acknowledged. */
final class SteadyLoad {
  private static final long NS_PER_S = 1_000_000_000;
  private static final double NS_PER_MS = 1e6;

  final String topic;
  private final KafkaProducer<byte[], byte[]> producer;

  /** The gap is the longest time between two acknowledgements. */
  record Result(double p99Ms, double longestGapMs) {}

  SteadyLoad(String servers, String topic) {
    this.topic = topic;
    this.producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", servers, "acks", "all", "linger.ms", 0),
            new ByteArraySerializer(),
            new ByteArraySerializer());
  }

  Result run(int seconds, int perSecond) throws Exception {
    long[] latenciesNs = new long[seconds * perSecond];
    long[] ackedNs = new long[latenciesNs.length];
    AtomicReference<Exception> failure = new AtomicReference<>();
    long startNs = System.nanoTime();
    for (int i = 0; i < latenciesNs.length; i++) {
      int index = i;
      long dueNs = startNs + i * NS_PER_S / perSecond;
      while (System.nanoTime() < dueNs) {
        LockSupport.parkNanos(dueNs - System.nanoTime());
      }
      producer.send(
          new ProducerRecord<>(topic, new byte[100]),
          (metadata, error) -> {
            failure.compareAndSet(null, error);
            ackedNs[index] = System.nanoTime();
            latenciesNs[index] = ackedNs[index] - dueNs;
          });
    }
    producer.flush();
    if (failure.get() != null) {
      throw failure.get();
    }
    long gapNs = 0;
    for (int i = 0; i < ackedNs.length; i++) {
      gapNs = Math.max(gapNs, ackedNs[i] - (i == 0 ? startNs : ackedNs[i - 1]));
    }
    Arrays.sort(latenciesNs);
    return new Result(latenciesNs[latenciesNs.length / 100 * 99] / NS_PER_MS, gapNs / NS_PER_MS);
  }
}
