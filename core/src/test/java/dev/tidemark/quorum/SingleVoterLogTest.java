package dev.tidemark.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Reply;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.virtual.DiskFaults.Change;
import dev.tidemark.virtual.DiskFaults.PowerLossError;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SingleVoterLogTest {
  private static final Uuid DIRECTORY = new Uuid(4, 4);
  private static final String FILE = "__cluster_metadata-0/00000000000000000000.log";

  private final VirtualClock clock = new VirtualClock(1000);
  private VirtualDisk disk = new VirtualDisk(1);

  private SingleVoterLog open() {
    return new SingleVoterLog(disk.root(), 1, DIRECTORY, clock);
  }

  private static List<ApiMessageAndVersion> topics(String... names) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    for (String name : names) {
      records.add(
          new ApiMessageAndVersion(
              new TopicRecord().setName(name).setTopicId(new Uuid(0, name.hashCode())), (short) 0));
    }
    return records;
  }

  /** Records the calls to a listener and a completion. */
  private static final class Recorder implements Reply<Long> {
    final List<String> names = new ArrayList<>();
    final List<MetadataBatch> batches = new ArrayList<>();
    long committed = -1;
    @Nullable Throwable failure;

    void onCommit(MetadataBatch batch) {
      batches.add(batch);
      for (ApiMessageAndVersion record : batch.records()) {
        names.add(((TopicRecord) record.message()).name());
      }
    }

    @Override
    public void succeed(Long lastOffset) {
      committed = lastOffset;
    }

    @Override
    public void fail(Throwable cause) {
      failure = cause;
    }
  }

  @Test
  void appended_records_are_delivered_at_once_and_again_after_a_restart() throws Exception {
    Recorder first = new Recorder();
    try (SingleVoterLog log = open()) {
      log.start(first::onCommit);
      log.append(topics("a", "b"), first);
      assertThat(first.names).containsExactly("a", "b");
      assertThat(first.committed).isEqualTo(first.batches.get(0).lastOffset());
      log.append(topics("c"), first);
      assertThat(log.state().highWatermark()).isEqualTo(first.committed + 1);
    }
    Recorder second = new Recorder();
    try (SingleVoterLog log = open()) {
      log.start(second::onCommit);
      assertThat(second.names).containsExactly("a", "b", "c");
      assertThat(second.batches).isEqualTo(first.batches);
    }
  }

  @Test
  void each_start_takes_a_new_epoch_even_when_nothing_was_written_in_the_last() throws Exception {
    for (int epoch = 1; epoch <= 3; epoch++) {
      try (SingleVoterLog log = open()) {
        log.start(batch -> {});
        assertThat(log.state().leaderEpoch()).isEqualTo(epoch);
      }
    }
    Directory folder = disk.root().directory("__cluster_metadata-0");
    assertThat(new String(folder.readAll("quorum-state"), StandardCharsets.UTF_8))
        .contains("\"leaderEpoch\":3")
        .contains("\"data_version\":1");
  }

  @Test
  void a_process_kill_loses_nothing_that_was_committed() throws Exception {
    Recorder heard = new Recorder();
    SingleVoterLog log = open();
    log.start(heard::onCommit);
    log.append(topics("a"), heard);
    disk.processKill();

    Recorder again = new Recorder();
    try (SingleVoterLog restarted = open()) {
      restarted.start(again::onCommit);
    }
    assertThat(again.names).containsExactly("a");
  }

  @Test
  void a_power_loss_at_any_change_keeps_all_committed_records_and_invents_none() throws Exception {
    disk = new VirtualDisk(9);
    runWorkload(disk, new Recorder());
    long changes = disk.faults().changes();
    assertThat(changes).isGreaterThan(10);
    for (long change = 0; change < changes; change++) {
      disk = new VirtualDisk(9);
      Recorder before = new Recorder();
      disk.faults().powerOffAt(change);
      try {
        runWorkload(disk, before);
      } catch (PowerLossError e) {
        disk.powerLoss(change);
      }
      Recorder after = new Recorder();
      try (SingleVoterLog log = open()) {
        log.start(after::onCommit);
      }
      String when = "power off at change " + change;
      assertIsPrefix(when, before.names, after.names);
      assertIsPrefix(when, after.names, List.of("a", "b", "c", "d", "e"));
    }
  }

  private static void assertIsPrefix(String when, List<String> prefix, List<String> whole) {
    assertThat(whole).as(when).hasSizeGreaterThanOrEqualTo(prefix.size());
    assertThat(whole.subList(0, prefix.size())).as(when).isEqualTo(prefix);
  }

  private void runWorkload(VirtualDisk on, Recorder heard) throws IOException {
    disk = on;
    try (SingleVoterLog log = open()) {
      log.start(heard::onCommit);
      log.append(topics("a", "b"), heard);
    }
    heard.names.clear();
    try (SingleVoterLog log = open()) {
      log.start(heard::onCommit);
      log.append(topics("c"), heard);
      log.append(topics("d", "e"), heard);
    }
  }

  @Test
  void after_a_failed_sync_and_another_failure_the_log_holds_exactly_the_committed_records()
      throws Exception {
    for (int change = 0; change < 40; change++) {
      disk = new VirtualDisk(change);
      disk.faults().failedSyncsDrop(true);
      Recorder heard = new Recorder();
      List<String> committed = new ArrayList<>();
      SingleVoterLog log = open();
      log.start(heard::onCommit);
      disk.faults().failNext(Change.SYNC, 1);
      disk.faults().failAt(disk.faults().changes() + 4 + change);
      for (int i = 0; i < 6; i++) {
        Recorder one = new Recorder();
        log.append(topics("t" + i), one);
        if (one.failure == null) {
          committed.add("t" + i);
        }
        clock.advanceMs(1000);
      }
      String when = "failure of change " + change;
      assertThat(heard.names).as(when).isEqualTo(committed).hasSizeBetween(4, 5);

      disk.faults().failAt(-1);
      disk.powerLoss(change);
      Recorder again = new Recorder();
      try (SingleVoterLog restarted = open()) {
        restarted.start(again::onCommit);
      }
      assertThat(again.names).as(when).isEqualTo(committed);
    }
  }

  @Test
  void the_next_process_syncs_the_records_that_a_killed_one_failed_to_sync() throws Exception {
    for (int seed = 0; seed < 20; seed++) {
      disk = new VirtualDisk(seed);
      disk.faults().failedSyncsDrop(true);
      SingleVoterLog log = open();
      log.start(batch -> {});
      disk.faults().failNext(Change.SYNC, 0);
      log.append(topics("a"), new Recorder());
      disk.processKill();

      Recorder heard = new Recorder();
      SingleVoterLog next = open();
      next.start(heard::onCommit);
      next.append(topics("b"), heard);
      assertThat(heard.names).containsExactly("a", "b");
      disk.powerLoss(seed);

      Recorder again = new Recorder();
      try (SingleVoterLog last = open()) {
        last.start(again::onCommit);
      }
      assertThat(again.names).as("seed %s", seed).containsExactly("a", "b");
    }
  }

  @Test
  void a_failed_sync_fails_its_append_and_those_right_after_it() throws Exception {
    Recorder heard = new Recorder();
    SingleVoterLog log = open();
    log.start(heard::onCommit);
    disk.faults().failNext(Change.SYNC, 0);
    log.append(topics("a"), heard);
    assertThat(heard.failure).isInstanceOf(IOException.class);
    assertThat(heard.names).isEmpty();

    Recorder next = new Recorder();
    log.append(topics("b"), next);
    assertThat(next.failure).hasMessageContaining("offline after a failure");
    assertThat(next.names).isEmpty();
  }

  @Test
  void a_damaged_quorum_state_is_reported_and_not_guessed() throws Exception {
    Directory folder = disk.root().directory("__cluster_metadata-0");
    folder.create();
    folder.writeAtomically("quorum-state", "{}".getBytes(StandardCharsets.UTF_8));

    assertThatThrownBy(() -> open().start(batch -> {}))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("quorum-state");
  }

  private Directory dir() {
    return disk.root().directory("__cluster_metadata-0");
  }

  /**
   * Leaves the log as after an unclean shutdown, and returns the file position after each of three
   * appends.
   */
  private List<Long> endsOfThreeAppends() throws IOException {
    List<Long> ends = new ArrayList<>();
    SingleVoterLog log = open();
    log.start(batch -> {});
    for (String name : List.of("a", "b", "c")) {
      log.append(topics(name), new Recorder());
      ends.add(dir().size("00000000000000000000.log"));
    }
    disk.processKill();
    return ends;
  }

  @Test
  void a_damaged_byte_before_the_last_append_fails_startup_and_changes_nothing() throws Exception {
    int lastBegin = Math.toIntExact(endsOfThreeAppends().get(1));
    for (int position = 0; position < lastBegin; position++) {
      disk = new VirtualDisk(1);
      endsOfThreeAppends();
      disk.rot(FILE, position);
      byte[] before = dir().readAll("00000000000000000000.log");
      List<String> names = dir().list();
      long changes = disk.faults().changes();
      if (isPartOfALeaderEpoch(before, position)) {
        continue; // no checksum covers it
      }
      assertThatThrownBy(() -> open().start(batch -> {}))
          .as("byte %s", position)
          .isInstanceOf(CorruptLogException.class)
          .hasMessageContaining(FILE)
          .hasMessageContaining("is damaged at position")
          .hasMessageContaining("Restore");
      assertThat(disk.faults().changes()).isEqualTo(changes);
      assertThat(dir().readAll("00000000000000000000.log")).isEqualTo(before);
      assertThat(dir().list()).isEqualTo(names);
      assertThat(disk.openFiles()).isZero();
    }
  }

  private static boolean isPartOfALeaderEpoch(byte[] log, int position) {
    int batch = 0;
    while (batch < position) {
      if (position >= batch + 12 && position < batch + 16) {
        return true;
      }
      int length = ByteBuffer.wrap(log).getInt(batch + 8);
      if (length <= 0 || length > log.length) {
        return false; // the damaged byte is in the length
      }
      batch += 12 + length;
    }
    return false;
  }

  @Test
  void a_torn_last_append_is_truncated_and_the_log_starts_with_the_earlier_ones() throws Exception {
    List<Long> ends = endsOfThreeAppends();
    for (long end = ends.get(1); end < ends.get(2); end++) {
      disk = new VirtualDisk(1);
      SingleVoterLog interrupted = open();
      interrupted.start(batch -> {});
      interrupted.append(topics("a"), new Recorder());
      interrupted.append(topics("b"), new Recorder());
      disk.faults().failNext(Change.SYNC, 0);
      interrupted.append(topics("c"), new Recorder());
      disk.processKill();
      try (LogFile file = dir().open("00000000000000000000.log", OpenMode.READ_WRITE)) {
        file.truncate(end);
      }
      Recorder heard = new Recorder();
      try (SingleVoterLog log = open()) {
        log.start(heard::onCommit);
        log.append(topics("d"), heard);
      }
      assertThat(heard.names).as("cut at %s", end).containsExactly("a", "b", "d");
    }
  }

  @Test
  void a_log_truncated_after_a_clean_shutdown_is_rejected_and_left_unchanged() throws Exception {
    List<Long> ends = endsOfThreeAppends();
    for (long end = 0; end < ends.get(2); end++) {
      disk = new VirtualDisk(1);
      closedAfterThreeAppends();
      try (LogFile file = dir().open("00000000000000000000.log", OpenMode.READ_WRITE)) {
        file.truncate(end);
      }
      List<String> names = dir().list();
      long changes = disk.faults().changes();
      for (int start = 0; start < 2; start++) {
        try (SingleVoterLog log = open()) {
          assertThatThrownBy(() -> log.start(batch -> {}))
              .as("cut at %s, start %s", end, start)
              .isInstanceOf(CorruptLogException.class)
              .hasMessageContaining("ended at 6 at the last clean shutdown")
              .hasMessageContaining("Restore all log directories of every node from a backup");
        }
      }
      assertThat(disk.faults().changes()).isEqualTo(changes);
      assertThat(dir().list()).isEqualTo(names);
      assertThat(disk.openFiles()).isZero();
    }
  }

  @Test
  void the_clean_shutdown_marker_does_not_outlive_the_next_start() throws Exception {
    closedAfterThreeAppends();
    assertThat(dir().list()).contains(CleanShutdownMarker.FILE);
    Recorder heard = new Recorder();
    open().start(heard::onCommit);
    disk.processKill();
    assertThat(heard.names).containsExactly("a", "b", "c");
    assertThat(dir().list()).doesNotContain(CleanShutdownMarker.FILE);
  }

  private void closedAfterThreeAppends() throws IOException {
    try (SingleVoterLog log = open()) {
      log.start(batch -> {});
      for (String name : List.of("a", "b", "c")) {
        log.append(topics(name), new Recorder());
      }
    }
  }
}
