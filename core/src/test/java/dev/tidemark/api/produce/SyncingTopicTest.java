package dev.tidemark.api.produce;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.Batches;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Syncing before the acknowledgment, and opting out of it, on a complete broker. */
class SyncingTopicTest {
  private static final String TOPIC = "events";
  private static final int POWER_LOSSES = 8;

  private VirtualDisk disk = new VirtualDisk(1);
  private final VirtualClock clock = new VirtualClock(1_000_000);
  private SimBroker broker;

  @BeforeEach
  void start() throws IOException {
    broker = SimBroker.formatted(disk, clock);
  }

  private SimClient client() {
    return new SimClient(broker, clock);
  }

  private void syncFromNowOn() {
    assertThat(client().alter(TOPIC, "flush.messages", "1")).isEqualTo(Errors.NONE);
  }

  /** Sends a record that is appended and then waits for its sync. */
  private SimExchange sendUnsynced() {
    broker.hold(PartitionLeader.SYNCS);
    SimExchange sent = client().send(TOPIC, Batches.plain(clock.wallMs(), "v"));
    assertThat(sent.hasResponse()).isFalse();
    return sent;
  }

  @Test
  void disablingSyncsCompletesWaitingProduceRequests() {
    client().create(TOPIC);
    SimExchange waiting = sendUnsynced();
    assertThat(client().alter(TOPIC, "flush.messages", SimClient.UNSYNCED)).isEqualTo(Errors.NONE);
    assertThat(waiting.hasResponse()).isTrue();
    assertThat(SimClient.acknowledged(waiting).errorCode()).isEqualTo(Errors.NONE.code());
    assertThat(client().latest(TOPIC)).isEqualTo(1);
    broker.release();
  }

  @Test
  void recordsLeftUnsyncedByAKillAreSyncedBeforeTheyAreServed() throws IOException {
    for (long powerLoss = 0; powerLoss < POWER_LOSSES; powerLoss++) {
      disk = new VirtualDisk(1);
      start();
      client().create(TOPIC);
      SimExchange _ = sendUnsynced();
      broker = broker.killedAndStarted();
      assertThat(client().latest(TOPIC)).isEqualTo(1);
      broker = broker.afterPowerLoss(powerLoss);
      assertThat(client().latest(TOPIC)).as("power loss %s", powerLoss).isEqualTo(1);
    }
  }

  @Test
  void enablingSyncsFlushesExistingRecordsWithinAMinute() throws IOException {
    for (long powerLoss = 0; powerLoss < POWER_LOSSES; powerLoss++) {
      disk = new VirtualDisk(1);
      start();
      client().create(TOPIC, "flush.messages", SimClient.UNSYNCED);
      client().produce(TOPIC, 3);
      syncFromNowOn();
      broker.advanceMs(61_000);
      broker = broker.afterPowerLoss(powerLoss);
      assertThat(client().latest(TOPIC)).as("power loss %s", powerLoss).isEqualTo(3);
    }
  }

  @Test
  void recordsLeftUnsyncedByAKillAreSyncedAtStartupAndTheirFilesClosed() throws IOException {
    broker = broker.killedAndStarted();
    broker.advanceMs(30_000);
    int idle = disk.openFiles();
    client().create(TOPIC, "flush.messages", SimClient.UNSYNCED);
    syncFromNowOn();
    client().produce(TOPIC, 4);
    broker = broker.killedAndStarted();
    assertThat(client().latest(TOPIC)).isEqualTo(4);
    broker.advanceMs(30_000);
    assertThat(disk.openFiles()).as("half a minute after the start").isEqualTo(idle);
  }
}
