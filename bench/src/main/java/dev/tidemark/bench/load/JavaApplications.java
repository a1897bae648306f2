package dev.tidemark.bench.load;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.internals.AppInfoParser;

/** A Java producer and a consumer for each group. */
public final class JavaApplications implements Applications {
  private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
  private final List<List<Long>> acknowledged = new ArrayList<>();
  private final List<List<Long>> consumed = new ArrayList<>();
  private final List<Future<?>> loops = new ArrayList<>();
  private final AtomicInteger failed = new AtomicInteger();
  private volatile boolean isStopping;

  public JavaApplications(JavaClients clients, String topic, List<String> groups) {
    for (String group : groups) {
      KafkaProducer<byte[], byte[]> producer = clients.producer();
      List<Long> written = Collections.synchronizedList(new ArrayList<>());
      List<Long> read = Collections.synchronizedList(new ArrayList<>());
      producers.add(producer);
      acknowledged.add(written);
      consumed.add(read);
      loops.add(Tasks.start(() -> produce(producer, topic, written)));
      loops.add(Tasks.start(() -> consume(clients.with("group.id", group), topic, read)));
    }
  }

  private boolean produce(KafkaProducer<byte[], byte[]> producer, String topic, List<Long> times)
      throws InterruptedException {
    try (producer) {
      while (!isStopping) {
        var _ =
            producer.send(
                new ProducerRecord<>(topic, new byte[100]),
                (metadata, error) -> {
                  if (error == null) {
                    times.add(System.currentTimeMillis());
                  } else {
                    failed.incrementAndGet();
                  }
                });
        Thread.sleep(PAUSE_MS);
      }
    }
    return true;
  }

  private boolean consume(JavaClients clients, String topic, List<Long> times) {
    try (var consumer = clients.consumer()) {
      consumer.subscribe(List.of(topic));
      while (!isStopping) {
        if (!consumer.poll(Duration.ofMillis(500)).isEmpty()) {
          times.add(System.currentTimeMillis());
        }
      }
    }
    return true;
  }

  @Override
  public String library() {
    return "Java " + AppInfoParser.getVersion();
  }

  @Override
  public void sendTo(String topic) {
    for (var producer : producers) {
      // Another thread, since the call blocks until the topic exists.
      var _ = Tasks.start(() -> producer.send(new ProducerRecord<>(topic, new byte[100])).get());
    }
  }

  @Override
  public Events events() {
    return new Events(copy(acknowledged), copy(consumed), failed.get());
  }

  private static List<List<Long>> copy(List<List<Long>> clients) {
    return clients.stream().map(List::copyOf).toList();
  }

  @Override
  public void stop() throws Exception {
    isStopping = true;
    for (Future<?> loop : loops) {
      loop.get();
    }
  }
}
