package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Has its own Failsafe execution, which enables parallel tests. */
@Tidemark(topics = "orders", reset = Tidemark.Reset.EACH_TEST)
@Execution(ExecutionMode.CONCURRENT)
class ConcurrentResetIT {
  @RepeatedTest(8)
  void eachTestHasTheClusterToItself(
      TidemarkCluster cluster, Producer<String, String> producer, TestInfo test) throws Exception {
    producer.send(new ProducerRecord<>("orders", test.getDisplayName())).get();

    assertThat(cluster.records("orders", 0, 1))
        .extracting(StoredRecord::value)
        .containsExactly(test.getDisplayName());
  }
}
