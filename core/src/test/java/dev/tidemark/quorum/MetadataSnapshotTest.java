package dev.tidemark.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.virtual.DiskFaults.PowerLossError;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.junit.jupiter.api.Test;

/** The metadata log with snapshots must yield the same topics after any failure. */
class MetadataSnapshotTest {
  private static final Uuid DIRECTORY = new Uuid(4, 4);
  private static final SnapshotConfig SMALL = new SnapshotConfig(600, 0);

  private final VirtualClock clock = new VirtualClock(1_700_000_000_000L);
  private VirtualDisk disk = new VirtualDisk(1);

  /** A minimal state machine: the list of topics in commit order. */
  private final class Incarnation implements Reply<Long> {
    private final List<String> topics = new ArrayList<>();
    private final List<String> committed = new ArrayList<>();
    private final SingleVoterLog log;
    private int snapshots;

    Incarnation(SnapshotConfig settings) throws IOException {
      log = new SingleVoterLog(disk.root(), 1, DIRECTORY, clock, settings);
      log.start(this::onCommit);
      committed.addAll(topics);
    }

    private void onCommit(MetadataBatch batch) {
      for (ApiMessageAndVersion record : batch.records()) {
        topics.add(((TopicRecord) record.message()).name());
      }
    }

    void add(String topic) throws IOException {
      append(topic);
      if (log.isSnapshotDue()) {
        clock.advanceMs(20_000);
        takeSnapshot();
      }
      clock.advanceMs(20_000);
    }

    void append(String topic) {
      log.append(List.of(record(topic)), this);
    }

    void takeSnapshot() throws IOException {
      snapshots++;
      log.takeSnapshot(to -> {
        topics.forEach(name -> to.write(record(name)));
        to.close(true); // as Kafka's images do
      });
    }

    @Override
    public void succeed(Long lastOffset) {
      committed.clear();
      committed.addAll(topics);
    }

    @Override
    public void fail(Throwable cause) {
      throw new AssertionError(cause);
    }
  }

  private static ApiMessageAndVersion record(String topic) {
    return new ApiMessageAndVersion(
        new TopicRecord().setName(topic).setTopicId(new Uuid(0, topic.hashCode())), (short) 0);
  }

  private Directory dir() {
    return disk.root().directory("__cluster_metadata-0");
  }

  private List<String> filesWith(String suffix) throws IOException {
    return dir().list().stream().filter(name -> name.endsWith(suffix)).toList();
  }

  private Incarnation withTopics(int count) throws IOException {
    Incarnation life = new Incarnation(SMALL);
    for (int i = 0; i < count; i++) {
      life.add("topic-" + i);
    }
    return life;
  }

  @Test
  void a_snapshot_replaces_its_log_prefix_and_startup_reads_the_snapshot_and_the_rest()
      throws Exception {
    Incarnation life = withTopics(40);
    assertThat(life.snapshots).isGreaterThan(3);
    assertThat(filesWith(".checkpoint")).hasSize(2);
    assertThat(filesWith(".log")).hasSize(2).doesNotContain("00000000000000000000.log");
    life.add("last");
    life.log.close();

    assertThat(new Incarnation(SMALL).topics).isEqualTo(life.topics).hasSize(41);
  }

  @Test
  void a_snapshot_has_krafts_header_records_and_footer() throws Exception {
    Incarnation life = withTopics(40);
    String newest = filesWith(".checkpoint").get(1);
    assertThat(newest).matches("\\d{20}-\\d{10}\\.checkpoint");
    List<String> kinds = new ArrayList<>();
    int records = 0;
    byte[] file = dir().readAll(newest);
    for (MutableRecordBatch batch :
        MemoryRecords.readableRecords(ByteBuffer.wrap(file)).batches()) {
      batch.ensureValid();
      for (Record record : batch) {
        if (batch.isControlBatch()) {
          kinds.add(ControlRecordType.parse(record.key()).name());
        } else {
          records++;
        }
      }
    }
    assertThat(kinds)
        .containsExactly("SNAPSHOT_HEADER", "KRAFT_VERSION", "KRAFT_VOTERS", "SNAPSHOT_FOOTER");
    assertThat(records).isBetween(1, life.topics.size());
  }

  @Test
  void committed_records_survive_a_power_loss_at_any_change() throws Exception {
    disk = new VirtualDisk(3);
    withTopics(25).log.close();
    long changes = disk.faults().changes();
    assertThat(filesWith(".checkpoint")).isNotEmpty();
    for (long change = 0; change < changes; change++) {
      disk = new VirtualDisk(3);
      List<String> committed = new ArrayList<>();
      disk.faults().powerOffAt(change);
      Incarnation life = null;
      try {
        life = new Incarnation(SMALL);
        for (int i = 0; i < 25; i++) {
          life.add("topic-" + i);
        }
        life.log.close();
      } catch (PowerLossError e) {
        disk.powerLoss(change);
      }
      if (life != null) {
        committed.addAll(life.committed);
      }
      Incarnation after = new Incarnation(SMALL);
      assertThat(after.topics.stream().limit(committed.size()).toList())
          .as("power off at change %s", change)
          .isEqualTo(committed);
      assertThat(after.topics.size()).isLessThanOrEqualTo(committed.size() + 1);
      after.add("more");
      after.log.close();
      assertThat(new Incarnation(SMALL).topics).as("change %s", change).isEqualTo(after.topics);
    }
  }

  @Test
  void after_a_failure_at_any_change_of_a_snapshot_the_log_accepts_writes_again() throws Exception {
    int failedSnapshots = 0;
    for (long after = 0; after == 0 || failedSnapshots == after; after++) {
      disk = new VirtualDisk(7);
      Incarnation life = withTopics(20);
      while (!life.log.isSnapshotDue()) {
        life.append("more-" + life.topics.size());
      }
      disk.faults().failAt(disk.faults().changes() + after);
      try {
        life.takeSnapshot();
      } catch (IOException e) {
        failedSnapshots++;
      }
      disk.faults().failAt(-1);
      clock.advanceMs(1_000);
      String when = "failure of change " + after;
      life.append("first");
      life.append("second");
      assertThat(life.topics).as(when).endsWith("first", "second");
      life.takeSnapshot();
      life.log.close();
      assertThat(new Incarnation(SMALL).topics).as(when).isEqualTo(life.topics);
    }
    assertThat(failedSnapshots).isGreaterThan(10);
  }

  @Test
  void a_corrupt_snapshot_is_skipped_in_favor_of_the_previous_one_and_the_log() throws Exception {
    Incarnation life = withTopics(40);
    life.log.close();
    disk.rot("__cluster_metadata-0/" + filesWith(".checkpoint").get(1), 200);
    assertThat(new Incarnation(SMALL).topics).isEqualTo(life.topics);
  }

  @Test
  void a_trimmed_log_does_not_start_without_an_intact_snapshot() throws Exception {
    Incarnation life = withTopics(40);
    life.log.close();
    for (String name : filesWith(".checkpoint")) {
      disk.rot("__cluster_metadata-0/" + name, 200);
    }
    assertThatThrownBy(() -> new Incarnation(SMALL))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("no snapshot covers the earlier records")
        .hasMessageContaining("Restore");
  }

  @Test
  void elapsed_time_also_triggers_a_snapshot_if_anything_was_committed() throws Exception {
    SnapshotConfig hourly = new SnapshotConfig(1 << 20, 3_600_000);
    Incarnation life = new Incarnation(hourly);
    life.add("a");
    assertThat(life.snapshots).isZero();
    clock.advanceMs(3_600_000);
    life.add("b");
    assertThat(life.snapshots).isEqualTo(1);
    clock.advanceMs(3_600_000);
    assertThat(life.log.isSnapshotDue()).isFalse();
  }

  @Test
  void an_interrupted_first_start_leaves_no_log_without_its_voter() throws Exception {
    disk = new VirtualDisk(5);
    new Incarnation(SMALL).log.close();
    long changes = disk.faults().changes();
    for (long change = 0; change < changes; change++) {
      disk = new VirtualDisk(5);
      disk.faults().powerOffAt(change);
      try {
        new Incarnation(SMALL).log.close();
      } catch (PowerLossError e) {
        disk.powerLoss(change);
      }
      new Incarnation(SMALL).log.close();
      assertThat(controlRecords())
          .as("change %s", change)
          .contains("KRAFT_VOTERS", "KRAFT_VERSION");
    }
  }

  private List<String> controlRecords() throws IOException {
    List<String> kinds = new ArrayList<>();
    for (String name : filesWith(".log")) {
      for (MutableRecordBatch batch :
          MemoryRecords.readableRecords(ByteBuffer.wrap(dir().readAll(name))).batches()) {
        for (Record record : batch) {
          kinds.add(ControlRecordType.parse(record.key()).name());
        }
      }
    }
    return kinds;
  }
}
