package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A deposed leader moves its replica to its other log directory while it truncates its uncommitted
 * tail. The seed draws the timing, the lengths, and whether the broker is killed meanwhile.
 */
public class MovesDuringFailoverTest {
  private static final String TOPIC = "events";
  private static final List<Integer> BROKERS = List.of(1, 2, 3);
  private static final int CONTROLLER = 4;
  private static final int ROUNDS = 4;

  private final List<String> acknowledged = new ArrayList<>();
  private SeededRandomness randomness;
  private ClusterDriver driver;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 4 * Long.getLong("tidemark.rounds", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void allReplicasEndWithTheAcknowledgedRecords(long seed) throws IOException {
    run(seed, Map.of());
  }

  /** Also run with a planted bug. */
  public void run(long seed, Map<String, String> settings) throws IOException {
    randomness = new SeededRandomness(seed);
    driver = new ClusterDriver(seed, BROKERS.size(), settings);
    for (int id : BROKERS) {
      driver.addLogDirectory(id, randomness);
    }
    driver.runForMs(20_000);
    driver.create(TOPIC, BROKERS);
    write(1, "first");

    int moves = 0;
    for (int round = 0; round < ROUNDS; round++) {
      int deposed = driver.state(TOPIC).leader;
      String source = logDirectoryOf(deposed);
      depose(deposed, round);
      moveAndHeal(deposed, source.equals("/data") ? "/other" : "/data");

      assertThat(driver.isr(TOPIC)).hasSameElementsAs(BROKERS);
      for (int id : BROKERS) {
        assertThat(driver.read(id, TOPIC)).as("broker %d", id).isEqualTo(acknowledged);
      }
      moves += logDirectoryOf(deposed).equals(source) ? 0 : 1;
    }
    assertThat(moves).isPositive();
  }

  @Test
  void aReplicaThatIsRemovedAndAddedWhilePausedForAMoveIsCopiedAgain() throws IOException {
    randomness = new SeededRandomness(1);
    driver = new ClusterDriver(1, BROKERS.size(), Map.of());
    driver.addLogDirectory(3, randomness);
    driver.runForMs(20_000);
    driver.create(TOPIC, BROKERS);
    write(1, "first");
    driver.move(3, TOPIC, logDirectoryOf(3).equals("/data") ? "/other" : "/data");
    driver.await(() -> driver.role(3, TOPIC) == null);
    BooleanSupplier isDelayed = driver.delayNextAccess(3, TOPIC, 2_000);
    driver.await(isDelayed);

    driver.reassign(TOPIC, List.of(1, 2));
    driver.awaitMetadata(3);
    driver.reassign(TOPIC, BROKERS);
    driver.runForMs(3_000);

    assertThat(driver.isr(TOPIC)).hasSameElementsAs(BROKERS);
    assertThat(driver.read(3, TOPIC)).isEqualTo(acknowledged);
  }

  private String logDirectoryOf(int id) {
    return driver.hasDirectory(id, TOPIC) ? "/data" : "/other";
  }

  private void write(int leader, String value) {
    assertThat(driver.produceAll(leader, TOPIC, value)).isEqualTo(Errors.NONE);
    acknowledged.add(value);
  }

  private void depose(int leader, int round) {
    for (int other = 1; other <= CONTROLLER; other++) {
      if (other != leader) {
        driver.cut(leader, other);
      }
    }
    for (int i = randomness.nextInt(4); i >= 0; i--) {
      var _ = driver.produce(leader, TOPIC, 1, 1_000, "uncommitted");
    }
    driver.await(() -> BROKERS.stream().anyMatch(id -> id != leader && driver.leads(id, TOPIC)));
    driver.runForMs(2_000);
    for (int i = randomness.nextInt(8); i >= 0; i--) {
      write(driver.state(TOPIC).leader, round + "." + i);
    }
  }

  private void moveAndHeal(int id, String target) {
    driver.slowDown(id, randomness.nextInt(2_000_000));
    driver.heal();
    driver.await(() -> driver.follows(id, TOPIC, driver.state(TOPIC).leader));
    driver.runForMs(randomness.nextInt(1_000));
    driver.move(id, TOPIC, target);
    if (randomness.chance(25)) {
      driver.runForMs(randomness.nextInt(5_000));
      driver.broker(id).kill();
      driver.disconnect(id);
      driver.broker(id).start();
    }
    driver.runForMs(20_000);
    driver.slowDown(id, 0);
    driver.runForMs(20_000);
  }
}
