package dev.tidemark.api.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** DeleteRecords frees disk space even on partitions that receive no more writes. */
class DeletedRecordsTest {
  private static final List<String> TOPICS = List.of("events", "compacted", "kept-for-ever");
  private static final int RECORDS = 20;
  private static final long IDLE_MS = 40_000;

  /** Retention runs every five minutes, and obsolete files are deleted after a delay. */
  private static final long RETENTION_CHECK_MS = 310_000;

  private final VirtualDisk disk = new VirtualDisk(1);
  private final VirtualClock clock = new VirtualClock(1_700_000_000_000L);
  private SimBroker broker;

  @BeforeEach
  void start() throws IOException {
    broker = SimBroker.formatted(disk, clock);
    client().create("events", "internal.segment.bytes", "500");
    client()
        .create("compacted", "cleanup.policy", "compact,delete", "internal.segment.bytes", "500");
    client().create("kept-for-ever", "retention.ms", "-1", "internal.segment.bytes", "500");
    for (String topic : TOPICS) {
      assertThat(client().produce(topic, RECORDS)).isEqualTo(Errors.NONE);
    }
  }

  private SimClient client() {
    return new SimClient(broker, clock);
  }

  private List<String> logFiles(String topic) throws IOException {
    return disk.root().directory("data").directory(topic + "-0").list().stream()
        .filter(name -> name.contains(".log"))
        .toList();
  }

  private void deleteAllRecords() throws IOException {
    for (String topic : TOPICS) {
      assertThat(logFiles(topic)).hasSizeGreaterThan(2);
      client().deleteRecordsBelow(topic, RECORDS);
    }
  }

  private void assertFilesAreDeleted() throws IOException {
    for (String topic : TOPICS) {
      assertThat(logFiles(topic)).as(topic).containsExactly("00000000000000000020.log");
      assertThat(client().earliest(topic)).isEqualTo(RECORDS);
      assertThat(client().latest(topic)).isEqualTo(RECORDS);
    }
  }

  @Test
  void filesAreDeletedAtTheNextRetentionCheck() throws IOException {
    broker.advanceMs(IDLE_MS);
    deleteAllRecords();
    broker.advanceMs(RETENTION_CHECK_MS);
    assertFilesAreDeleted();
  }

  @Test
  void filesAreDeletedAfterARestartBeforeTheCheck() throws IOException {
    broker.advanceMs(IDLE_MS);
    deleteAllRecords();
    broker = broker.stoppedAndStarted();
    broker.advanceMs(RETENTION_CHECK_MS);
    assertFilesAreDeleted();
  }

  @Test
  void periodicWorkIsIdleAgainAfterTheDeletion() throws IOException {
    deleteAllRecords();
    broker.advanceMs(2 * RETENTION_CHECK_MS);
    long visits = broker.visits();
    broker.advanceMs(RETENTION_CHECK_MS);
    assertThat(broker.visits()).isEqualTo(visits);
  }
}
