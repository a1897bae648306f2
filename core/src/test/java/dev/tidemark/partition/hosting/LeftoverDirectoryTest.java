package dev.tidemark.partition.hosting;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.log.Batches;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A power loss can leave a partition directory without its topic id, and the topic may then be
 * deleted.
 */
class LeftoverDirectoryTest {
  private static final List<String> LOG_DIRS = List.of("a", "b");
  private static final String TOPIC = "events";
  private static final String PARTITION = TOPIC + "-0";

  private final VirtualDisk disk = new VirtualDisk(1);
  private final VirtualClock clock = new VirtualClock(1_000_000);

  @ParameterizedTest
  @CsvSource({"a,a", "a,b", "b,a", "b,b"})
  void aNewTopicWithTheSameNameStartsEmptyAndTheLeftoverIsKept(String leftIn, String home)
      throws Exception {
    SimBroker broker = SimBroker.formatted(disk, clock, LOG_DIRS);
    Directory leftover = disk.root().directory(leftIn).directory(PARTITION);
    broker.stop();
    leftover.create();
    ByteBuffer batch = Batches.plain(clock.wallMs(), "old");
    byte[] bytes = new byte[batch.remaining()];
    batch.get(bytes);
    leftover.writeAtomically("00000000000000000000.log", bytes);
    broker = SimBroker.started(disk, clock, LOG_DIRS);
    SimClient client = new SimClient(broker, clock);

    for (int round = 0; round < 3; round++) {
      assertThat(client.create(TOPIC)).isEqualTo(Errors.NONE);
      broker.advanceMs(31_000);
      assertThat(client.move(TOPIC, "/" + home)).isEqualTo(Errors.NONE);
      assertThat(client.latest(TOPIC)).isZero();
      assertThat(client.produce(TOPIC, 1)).isEqualTo(Errors.NONE);
      client.delete(TOPIC);
      broker.advanceMs(62_000);
    }

    Directory logDir = disk.root().directory(leftIn);
    List<String> left = logDir.list().stream().filter(name -> name.startsWith(TOPIC)).toList();
    assertThat(left).singleElement().asString().endsWith("-stray");
    assertThat(logDir.directory(left.get(0)).readAll("00000000000000000000.log")).isEqualTo(bytes);
  }

  /** The directory could as well be that of a topic which was re-created during the outage. */
  @Test
  void recordsWithoutATopicIdAreNotAdoptedAfterAPowerLoss() throws Exception {
    SimBroker broker = afterLosingTheTopicId(0, SimClient.UNSYNCED);

    assertThat(new SimClient(broker, clock).latest(TOPIC)).isZero();
    assertThat(disk.root().directory("a").list()).anyMatch(name -> name.endsWith("-stray"));
  }

  @Test
  void theCheckpointIdentifiesADirectoryWithoutATopicId() throws Exception {
    SimBroker broker = afterLosingTheTopicId(120_000, SimClient.UNSYNCED);

    assertThat(new SimClient(broker, clock).latest(TOPIC)).isEqualTo(3);
  }

  @Test
  void theJournalIdentifiesADirectoryWithoutATopicId() throws Exception {
    SimBroker broker = afterLosingTheTopicId(0, "1");

    assertThat(new SimClient(broker, clock).latest(TOPIC)).isEqualTo(3);
  }

  private SimBroker afterLosingTheTopicId(long ageMs, String flushMessages) throws Exception {
    SimBroker broker = SimBroker.formatted(disk, clock, List.of("a"));
    SimClient client = new SimClient(broker, clock);
    assertThat(client.create(TOPIC, "flush.messages", flushMessages)).isEqualTo(Errors.NONE);
    assertThat(client.produce(TOPIC, 3)).isEqualTo(Errors.NONE);
    broker.advanceMs(ageMs);
    disk.root()
        .directory("a")
        .directory(PARTITION)
        .writeAtomically("partition.metadata", new byte[0]);
    disk.writeBack();
    disk.root().directory("a").sync();
    return broker.afterPowerLoss(1);
  }
}
