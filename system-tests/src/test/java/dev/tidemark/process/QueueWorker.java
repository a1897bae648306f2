package dev.tidemark.process;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A worker process of {@link QueueFailoverIT}. It prints {@code event job timeMs .} for each step
 * of a job.
 */
final class QueueWorker {
  private QueueWorker() {}

  /** Jobs that are rejected, or released until they reach the delivery limit. */
  static boolean isBad(String job) {
    return Integer.parseInt(job) % 50 < 2;
  }

  public static void main(String[] args) {
    Map<String, Object> configs =
        Map.of(
            "bootstrap.servers",
            args[0],
            "group.id",
            args[1],
            "share.acknowledgement.mode",
            "explicit",
            "max.poll.records",
            20,
            "share.acquire.mode",
            "record_limit");
    try (var consumer =
        new KafkaShareConsumer<>(configs, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("jobs"));
      while (ProcessHandle.current().parent().isPresent() && !System.out.checkError()) {
        work(consumer);
      }
    }
  }

  private static void work(KafkaShareConsumer<String, String> consumer) {
    long polledAtMs = System.currentTimeMillis();
    List<ConsumerRecord<String, String>> accepted = new ArrayList<>();
    for (var job : consumer.poll(Duration.ofMillis(200))) {
      report("polled", job, polledAtMs);
      int number = Integer.parseInt(job.value());
      if (isBad(job.value())) {
        consumer.acknowledge(
            job, number % 2 == 0 ? AcknowledgeType.REJECT : AcknowledgeType.RELEASE);
      } else if (number % 7 == 0 && job.deliveryCount().orElseThrow() == 1) {
        consumer.acknowledge(job, AcknowledgeType.RELEASE);
      } else {
        report("accepting", job, polledAtMs);
        consumer.acknowledge(job, AcknowledgeType.ACCEPT);
        accepted.add(job);
      }
    }
    consumer
        .commitSync()
        .forEach((partition, failure) ->
            accepted.stream()
                .filter(job -> failure.isEmpty() && job.partition() == partition.partition())
                .forEach(job -> report("accepted", job, System.currentTimeMillis())));
  }

  private static void report(String event, ConsumerRecord<String, String> job, long atMs) {
    System.out.println(event + " " + job.value() + " " + atMs + " .");
  }
}
