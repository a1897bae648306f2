package dev.tidemark.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.virtual.DiskFaults.PowerLossError;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.raft.Isolation;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A voter with one damaged file opens the same log as before, or knows that it cannot. */
class RecoveredLogTest {
  /** One batch for each offset. The gaps leave room for a wrong epoch that is still in order. */
  private static final int[] EPOCHS = {2, 2, 2, 2, 4, 8, 8, 10};

  private static final int SNAPSHOT_OFFSET = 3;
  private static final String SEGMENT = "00000000000000000000.log";
  private static final QuorumStateFile.Content VOTE =
      new QuorumStateFile.Content(2, 12, 2, new Uuid(7, 2));

  private final VirtualDisk disk = new VirtualDisk(1);
  private final Set<String> fatalFiles = new TreeSet<>();
  private List<Object> intact = List.of();
  private long coveredBytes;

  private Directory dir() {
    return disk.root().directory("__cluster_metadata-0");
  }

  private RaftLogStore open() throws IOException {
    return open(dir());
  }

  private RaftLogStore open(Directory dir) throws IOException {
    var advice = new DamageAdvice(1, DamageAdvice.Role.CONTROLLER, dir().path());
    return RaftLogStore.open(dir, RecoveredLog.Known.NOTHING, advice, new VirtualClock(1000));
  }

  private void write(boolean clean) throws IOException {
    RaftLogStore log = open();
    QuorumStateFile.write(dir(), VOTE);
    for (int i = 0; i < EPOCHS.length; i++) {
      var batch =
          i == 0 || EPOCHS[i] > EPOCHS[i - 1]
              ? MetadataBatches.leaderChange(2, null, i, EPOCHS[i], 1000)
              : MetadataBatches.encode(List.of(QuorumMember.record("t")), i, EPOCHS[i], 1000);
      coveredBytes += i < SNAPSHOT_OFFSET ? batch.remaining() : 0;
      log.appendAsFollower(MemoryRecords.readableRecords(batch), EPOCHS[i]);
    }
    log.updateHighWatermark(log.endOffset());
    var snapshot = log.createNewSnapshot(new OffsetAndEpoch(SNAPSHOT_OFFSET, 2)).orElseThrow();
    snapshot.append(
        MemoryRecords.readableRecords(MetadataBatches.bootstrapSnapshot(List.of(), "", 1000)));
    snapshot.freeze();
    new UnsyncedMarker(dir()).write(1);
    intact = contentOf(log);
    log.close(clean);
    disk.writeBack();
    disk.backUp();
  }

  private List<Object> contentOf(RaftLogStore log) throws IOException {
    List<Object> content = new ArrayList<>();
    content.add(QuorumStateFile.read(dir()).orElse(VOTE));
    content.add(log.read(SNAPSHOT_OFFSET, Isolation.UNCOMMITTED, 1 << 20).records);
    for (int epoch = 2; epoch <= VOTE.epoch(); epoch++) {
      content.add(log.endOffsetForEpoch(epoch));
    }
    return content;
  }

  /** Whether the log opens with all its records. Restores the intact files. */
  private boolean survives(String file, String damage) throws IOException {
    try {
      RaftLogStore log = open();
      if (!new ShortenedLogGuard(log).isShortened()) {
        assertThat(contentOf(log)).as("%s %s", file, damage).isEqualTo(intact);
        return true;
      }
    } catch (CorruptLogException e) {
      assertThat(e).hasMessageContainingAll("node 1", "remove-voter");
    } finally {
      disk.processKill();
      disk.restore();
    }
    fatalFiles.add(file);
    return false;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFlippedBitInAnyByteOfAnyFileIsHarmlessOrNoticed(boolean clean) throws IOException {
    write(clean);
    for (String file : dir().list()) {
      for (int at = 0; at < dir().size(file); at++) {
        disk.rot(dir().path() + "/" + file, at, 1);
        boolean survives = survives(file, "at byte " + at);
        if (file.equals(SEGMENT)) {
          assertThat(survives).as("byte %d", at).isEqualTo(at < coveredBytes);
        }
      }
    }
    assertThat(fatalFiles)
        .contains(QuorumStateFile.FILE)
        .isSubsetOf(
            SEGMENT, QuorumStateFile.FILE, "leader-epoch-checkpoint", CleanShutdownMarker.FILE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aShortenedOrMissingFileIsHarmlessOrNoticed(boolean clean) throws IOException {
    write(clean);
    for (String file : dir().list()) {
      byte[] bytes = dir().readAll(file);
      for (int size = 0; size < bytes.length; size += 8) {
        dir().writeAtomically(file, Arrays.copyOf(bytes, size));
        survives(file, "cut to " + size);
      }
      dir().delete(file);
      survives(file, "deleted");
    }
    assertThat(fatalFiles).containsOnly(SEGMENT, QuorumStateFile.FILE);
  }

  @Test
  void aPowerLossAtAnyChangeOfARepairLosesNothing() throws IOException {
    write(true);
    int interrupted = 0;
    for (int run = 0; run == interrupted; run++) {
      disk.rot(dir().path() + "/" + SEGMENT, 70, 1);
      disk.faults().powerOffAt(disk.faults().changes() + run / 4);
      try {
        open();
      } catch (PowerLossError e) {
        interrupted++;
      }
      disk.faults().powerOffAt(-1);
      disk.powerLoss(run);
      assertThat(survives(SEGMENT, "in run " + run)).as("run %d", run).isTrue();
    }
    assertThat(interrupted).isGreaterThan(40);
  }

  private Directory withUnreadable(String file) {
    InvocationHandler handler =
        (proxy, method, args) -> {
          if (Set.of("open", "readAll").contains(method.getName()) && args[0].equals(file)) {
            throw new IOException("Input/output error");
          }
          return method.invoke(dir(), args);
        };
    return (Directory)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Directory.class}, handler);
  }

  @Test
  void anUnreadableFileThatIsNeededGetsAdviceAndIsKept() throws IOException {
    write(false);
    for (String file : List.of(SEGMENT, QuorumStateFile.FILE, CommittedOffsetFile.FILE)) {
      assertThatThrownBy(() -> open(withUnreadable(file)))
          .isExactlyInstanceOf(IOException.class) // so a running node tries again
          .hasMessageContainingAll("node 1", "Input/output error", "remove-voter 1");
    }
    assertThat(contentOf(open())).isEqualTo(intact);
  }

  @Test
  void anUnreadableSegmentThatASnapshotCoversIsDropped() throws IOException {
    write(false);
    RaftLogStore log = open();
    int end = EPOCHS.length;
    log.updateHighWatermark(log.endOffset());
    log.deleteBeforeSnapshot(new OffsetAndEpoch(SNAPSHOT_OFFSET, 2)); // rolls the log
    var snapshot = log.createNewSnapshot(new OffsetAndEpoch(end, 10)).orElseThrow();
    snapshot.append(
        MemoryRecords.readableRecords(MetadataBatches.bootstrapSnapshot(List.of(), "", 1000)));
    snapshot.freeze();
    var batch = MetadataBatches.encode(List.of(QuorumMember.record("t")), end, 10, 1000);
    log.appendAsFollower(MemoryRecords.readableRecords(batch), 10);
    log.close(false);

    RaftLogStore repaired = open(withUnreadable(SEGMENT));
    assertThat(repaired.startOffset()).isEqualTo(end);
    assertThat(repaired.endOffset().offset()).isEqualTo(end + 1);
  }
}
