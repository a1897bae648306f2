package dev.tidemark.log.manifest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ManifestFileTest {
  private final VirtualDisk disk = new VirtualDisk(1);
  private final Directory dir = disk.root();

  private LogEditor open(boolean isCompacted) throws IOException {
    LogEditor editor = new LogEditor(dir, () -> new LogEdit.Open(100, isCompacted, 0));
    editor.loadFrom(dir.list());
    return editor;
  }

  private ReplicaManifest writeEveryField() throws IOException {
    LogEditor editor = open(true);
    List.of(
            new LogEdit.SetStart(1),
            new LogEdit.ExpectEnd(2),
            new LogEdit.Evict(3, 4),
            new LogEdit.RaiseMark(new CompactionMark(9, 7, 8, 10, 11)),
            new LogEdit.Purge(5, 6, 12),
            new LogEdit.FinishPass(8, 6, 13),
            new LogEdit.SetArrivals(List.of(new Arrival(1, 14, 15, 16))))
        .forEach(editor::apply);
    editor.commit();
    return editor.current();
  }

  @Test
  void aCommitSurvivesAPowerLoss() throws IOException {
    ReplicaManifest written = writeEveryField();
    disk.powerLoss(1);
    assertThat(ManifestFile.read(disk.root())).isEqualTo(written);
  }

  @Test
  void anyDamagedByteWithdrawsTheReplicaAndHidesNoRecord() throws IOException {
    writeEveryField();
    for (int at = 0; at < dir.size(ManifestFile.NAME); at++) {
      disk.rot(ManifestFile.NAME, at);
      ReplicaManifest rebuilt = open(true).current();
      assertThat(rebuilt.expectedEndOffset()).isEqualTo(ReplicaManifest.UNKNOWN_END);
      assertThat(rebuilt.logStartOffset()).isZero();
      assertThat(rebuilt.compaction()).isEqualTo(CompactionState.unmarked(100));
      assertThat(rebuilt.purged().endOffset()).isEqualTo(100);
      assertThat(open(false).current().purged()).isEqualTo(PurgeMark.NONE);
      disk.rot(ManifestFile.NAME, at); // flips the bits back
    }
  }

  @Test
  void theFilesOfAnEarlierReleaseCountUntilTheFirstCommitReplacesThem() throws IOException {
    dir.writeAtomically("tidemark-purged", "7 -99\n".getBytes(UTF_8));
    dir.writeAtomically("tidemark-expected-end", "120\n".getBytes(UTF_8));
    dir.writeAtomically("tidemark-evicted-producers", "30 2\n".getBytes(UTF_8));
    LogEditor editor = open(true);
    editor.apply(new LogEdit.SetStart(5));
    editor.commit();

    assertThat(dir.list()).containsExactly(ManifestFile.NAME);
    assertThat(ManifestFile.read(dir))
        .isEqualTo(
            new ReplicaManifest(
                5,
                120,
                new ReplicaManifest.Evicted(30, 2),
                CompactionState.unmarked(100),
                new PurgeMark(7, -99),
                PassTimes.NONE,
                ReplicaManifest.Copied.NONE,
                false,
                List.of()));
  }

  @Test
  void aClosedEditorWritesNothing() throws IOException {
    LogEditor editor = open(false);
    editor.apply(new LogEdit.SetStart(5));
    editor.close();
    assertThatThrownBy(editor::commit).isInstanceOf(IOException.class);
    assertThat(dir.list()).isEmpty();
  }

  @Test
  void forgottenPassesDelayTombstonesByLessThanAQuarterOfTheirRetention() {
    int retentionMs = 1_000;
    PassTimes times = PassTimes.NONE;
    long purgedBelow = 0;
    for (long now = 1; now < 10L * retentionMs; now++) { // one offset and one pass per millisecond
      purgedBelow = Math.max(purgedBelow, times.expiredBelow(now, retentionMs));
      assertThat(purgedBelow).isBetween(now - retentionMs * 5L / 4, Math.max(0, now - retentionMs));
      times = times.with(new PassTimes.Pass(now, now), purgedBelow);
    }
    assertThat(times.passes()).hasSizeLessThanOrEqualTo(PassTimes.MAX_PASSES);
  }

  @Test
  void theShardCanCloseAnEditorWhileAnotherThreadSyncsIt() throws IOException {
    LogEditor editor = open(false);
    editor.apply(new LogEdit.SetStart(5));
    disk.faults()
        .syncCost(bytes ->
            assertThat(
                    CompletableFuture.runAsync(() -> {
                      editor.rejectCommits();
                      editor.close();
                    }))
                .succeedsWithin(Duration.ofSeconds(60)));

    editor.commit();

    assertThat(editor.awaitCommit()).isTrue();
  }

  @Test
  void aCopyThatContinuesAtALessCompactedLogForgetsWhenItsSourceWasCompacted() throws IOException {
    LogEditor editor = open(false);
    editor.apply(
        new LogEdit.StartCopy(
            new CompactionState(new CompactionMark(9, 0, 0, 9, 0), 9, 0, 0, 0), 0));

    editor.apply(new LogEdit.ContinueCopy(CompactionState.NONE, 1));

    assertThat(editor.current().passes().expiredBelow(100, 1)).isZero();
  }
}
