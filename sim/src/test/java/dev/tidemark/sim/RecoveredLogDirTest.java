package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One of a broker's two log directories fails and recovers, without a restart. */
class RecoveredLogDirTest {
  private static final String TOPIC = "events";

  private ClusterDriver driver;

  @BeforeEach
  void start() throws IOException {
    driver = new ClusterDriver(1, 2);
    driver.addLogDirectory(2, new SeededRandomness(1));
    driver.runForMs(20_000);
  }

  private void createOnSecondDirectory(List<Integer> replicas) {
    driver.create(TOPIC, replicas, "min.insync.replicas", "1");
    assertThat(driver.produceAll(replicas.get(0), TOPIC, "before")).isEqualTo(Errors.NONE);
    driver.move(2, TOPIC, "/other");
    driver.runForMs(5_000);
    assertThat(driver.hasDirectory(2, TOPIC)).isFalse();
  }

  private void failAndRecover(int leader) {
    driver.faults(2).failUnder("/other");
    var _ = driver.produce(leader, TOPIC, 1, 1_000, "during");
    driver.runForMs(10_000);
    assertThat(driver.isr(TOPIC)).doesNotContain(2);
    driver.faults(2).failUnder(null);
    driver.runForMs(30_000);
  }

  @Test
  void itsReplicaCanSucceedTheLeaderAfterEachRecovery() {
    createOnSecondDirectory(List.of(1, 2));
    failAndRecover(1);
    failAndRecover(1);
    assertThat(driver.isr(TOPIC)).containsExactlyInAnyOrder(1, 2);

    driver.broker(1).kill();
    driver.runForMs(30_000);

    assertThat(driver.state(TOPIC).leader).isEqualTo(2);
    assertThat(driver.read(2, TOPIC)).containsExactly("before", "during", "during");
  }

  @Test
  void aPartitionWithoutAnotherReplicaComesBack() {
    createOnSecondDirectory(List.of(2));
    failAndRecover(2);

    assertThat(driver.state(TOPIC).leader).isEqualTo(2);
    assertThat(driver.read(2, TOPIC)).containsExactly("before");
  }
}
