package dev.tidemark.partition.hosting;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * On a case-insensitive file system, a partition's name can resolve to another topic's directory.
 */
class ForeignDirectoryTest {
  private final VirtualDisk disk = new VirtualDisk(1);
  private final VirtualClock clock = new VirtualClock(1_000_000);
  private SimBroker broker;

  private SimClient client() {
    return new SimClient(broker, clock);
  }

  @BeforeEach
  void writeToOrders() throws Exception {
    disk.ignoreCase();
    broker = SimBroker.formatted(disk, clock, List.of("a"));
    client().create("orders");
    assertThat(client().produce("orders", 10)).isEqualTo(Errors.NONE);
  }

  @Test
  void deletingATopicLeavesTheRecordsOfOneThatDiffersInCase() {
    client().create("Orders");

    client().delete("Orders");
    broker.advanceMs(120_000);
    broker = broker.stoppedAndStarted();

    assertThat(client().latest("orders")).isEqualTo(10);
    assertThat(client().fetchError("orders")).isEqualTo(Errors.NONE);
  }

  @Test
  void theErrorNamesTheCollision() {
    assertThat(client().createErrorMessage("Orders")).contains("orders-0", "ignores case");
  }

  @Test
  void attemptsToOpenThePartitionLeaveTheOtherTopicsFilesAlone() throws Exception {
    Directory orders = disk.root().directory("a").directory("orders-0");
    orders.writeAtomically("00000000000000000000.log.cleaned", new byte[1]);

    client().create("Orders");
    broker.advanceMs(60_000);

    assertThat(orders.list()).contains("00000000000000000000.log.cleaned");
  }

  @Test
  void thePartitionIsServedOnceTheOtherTopicIsDeleted() {
    client().create("Orders");

    client().delete("orders");
    broker.advanceMs(60_000);

    assertThat(client().produce("Orders", 1)).isEqualTo(Errors.NONE);
    assertThat(client().latest("Orders")).isOne();
  }
}
