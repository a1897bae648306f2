package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.logdir.BrokerEpochFiles;
import dev.tidemark.virtual.SeededRandomness;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whether a broker's logs count as complete, after an upgrade or a kill during its startup. */
class InterruptedStartupTest {
  private static final String TOPIC = "t";
  private static final int CONTROLLER = 3;

  private ClusterDriver cluster;
  private ClusterNode broker;

  @BeforeEach
  void startAndWrite() throws IOException {
    cluster = new ClusterDriver(1, 2);
    broker = cluster.broker(1);
    cluster.create(TOPIC, List.of(1), "retention.ms", "-1");
    write();
    cluster.runForMs(2 * ClusterDriver.CHECKPOINT_INTERVAL_MS);
  }

  private void write() {
    assertThat(cluster.awaitResult(cluster.produce(1, TOPIC, -1, 5_000, "v")))
        .isEqualTo(Errors.NONE);
  }

  private void stop() {
    broker.stop();
    cluster.await(broker::isStopped);
  }

  /** Stops the broker, and leaves the files as release 57ce7a5 does, which stores no epoch. */
  private void stopAsReleased() throws IOException {
    stop();
    for (Directory dir : broker.logDirectories()) {
      dir.delete("tidemark-broker-epoch.stopped");
      dir.writeAtomically(
          BrokerEpochFiles.CLEAN_MARKER, "{\"version\":0,\"brokerEpoch\":-1}".getBytes(UTF_8));
    }
  }

  private long epoch() {
    return cluster.broker(CONTROLLER).insight().committed().cluster().broker(1).epoch();
  }

  private void awaitRegistration() {
    long before = epoch();
    cluster.await(() -> epoch() > before);
  }

  private boolean isEligibleAfterStarting() {
    broker.start();
    awaitRegistration();
    return isEligible();
  }

  private boolean isEligible() {
    PartitionRegistration state = cluster.state(TOPIC);
    return Replicas.contains(state.isr, 1) || Replicas.contains(state.elr, 1);
  }

  private void killOnceRegistered() {
    awaitRegistration();
    assertThat(isEligible()).as("eligible before the kill").isTrue();
    broker.kill();
  }

  @Test
  void anUpgradedBrokerThatIsKilledOnceRegisteredStaysEligible() throws IOException {
    stopAsReleased();
    broker.start();
    killOnceRegistered();

    assertThat(isEligibleAfterStarting()).isTrue();
  }

  @Test
  void aBrokerWithANewLogDirectoryThatIsKilledOnceRegisteredStaysEligible() throws IOException {
    cluster.addLogDirectory(1, new SeededRandomness(1));
    killOnceRegistered();

    assertThat(isEligibleAfterStarting()).isTrue();
  }

  @Test
  void aBrokerThatIsKilledOnceRegisteredAfterACleanShutdownAndARebootStaysEligible() {
    stop();
    broker.powerLoss();
    broker.start();
    killOnceRegistered();

    assertThat(isEligibleAfterStarting()).isTrue();
  }

  /** The killed incarnation has fetched the registration that the backup's metadata log lacked. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBackupFromBeforeTheUpgradeIsNotEligible(boolean isKilledBeforeRegistering)
      throws IOException {
    stopAsReleased();
    broker.machine().disk().backUp();
    broker.start();
    cluster.await(() -> cluster.isUnfenced(1) && cluster.leads(1, TOPIC));
    write();
    long lastEpoch = epoch();
    broker.kill();
    broker.restoreBackup();

    if (isKilledBeforeRegistering) {
      broker.start();
      cluster.await(
          () -> broker.insight() != null && broker.insight().committed().offset() > lastEpoch);
      broker.kill();
      assertThat(epoch()).isEqualTo(lastEpoch);
    }

    assertThat(isEligibleAfterStarting()).isFalse();
  }

  /** The metadata log is in the first directory, so it proves nothing about the second. */
  @Test
  void aSecondLogDirectoryThatIsRestoredFromBeforeTheUpgradeIsNotEligible() throws IOException {
    cluster.addLogDirectory(1, new SeededRandomness(1));
    cluster.await(() -> cluster.isUnfenced(1) && cluster.leads(1, TOPIC));
    cluster.move(1, TOPIC, "/other");
    cluster.runForMs(2 * ClusterDriver.CHECKPOINT_INTERVAL_MS);
    stopAsReleased();
    Directory second = broker.logDirectories().get(1);
    assertThat(second.exists(TOPIC + "-0")).isTrue();
    Directory backup = new VirtualDisk(1).root();
    replaceFiles(backup, second);
    broker.start();
    cluster.await(() -> cluster.isUnfenced(1) && cluster.leads(1, TOPIC));
    write();
    stop();

    replaceFiles(second, backup);

    assertThat(isEligibleAfterStarting()).isFalse();
  }

  private static void replaceFiles(Directory target, Directory source) throws IOException {
    for (String name : target.list()) {
      target.delete(name);
    }
    for (String name : source.list()) {
      if (source.isDirectory(name)) {
        target.directory(name).create();
        replaceFiles(target.directory(name), source.directory(name));
      } else {
        target.writeAtomically(name, source.readAll(name));
      }
    }
  }
}
