package dev.tidemark.cli.backup.store;

import static dev.tidemark.cli.backup.store.SmallBackups.NO_OPTIONS;
import static dev.tidemark.cli.backup.store.SmallBackups.TOPIC_ID;
import static dev.tidemark.cli.backup.store.SmallBackups.batch;
import static dev.tidemark.cli.backup.store.SmallBackups.keep;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.testing.Needed;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A directory remembers its policy, and loses nothing to a run that fails. */
class DirectoryHistoryTest {
  @TempDir Path root;

  private Generation run(HistoryPolicy given) throws Exception {
    try (BackupDirectory target = BackupDirectory.forWriting(root, given)) {
      return SmallBackups.run(target, 10);
    }
  }

  private void run(int times, HistoryPolicy given) throws Exception {
    for (int i = 0; i < times; i++) {
      run(given);
    }
  }

  /** Release 0.3.0 records no policy, and knows no index. */
  private void runEarlierRelease(int times, int keep) throws Exception {
    for (int i = 0; i < times; i++) {
      Generation added = run(keep(keep));
      Files.write(root.resolve(Layout.generation(added.number())), JsonFiles.encode(added));
      Files.delete(root.resolve(Layout.INDEX));
    }
  }

  private List<Integer> generations() throws Exception {
    return SmallBackups.requireIntact(BackupDirectory.forReading(root));
  }

  @Test
  void anOptionThatIsNotGivenKeepsItsValue() throws Exception {
    run(new HistoryPolicy(9, null, null, 5L));
    run(10, NO_OPTIONS);
    assertThat(generations()).hasSize(9);

    run(keep(2));
    assertThat(generations()).containsExactly(12, 11);
    try (BackupDirectory target = BackupDirectory.forWriting(root, NO_OPTIONS)) {
      assertThat(target.keepDeleted()).isEqualTo(Duration.ofMillis(5));
    }
  }

  @Test
  @Tag("slow")
  @Tag("backups")
  void rootDoesNotLockTheUsualUserOut() throws Exception {
    Needed.of(System.getProperty("user.name").equals("root"), "root");
    run(1, NO_OPTIONS);
    var nobody =
        root.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
    Files.setOwner(root.resolve("generations/1.json.gz"), nobody);

    assertThatThrownBy(() -> run(1, NO_OPTIONS)).hasMessageContaining("'sudo -u nobody'");

    assertThat(generations()).hasSize(1);
  }

  @Test
  void aNewDirectoryKeepsSeven() throws Exception {
    run(8, NO_OPTIONS);
    assertThat(generations()).hasSize(7);
  }

  @ParameterizedTest
  @ValueSource(ints = {7, 12})
  void theHistoryOfTheEarlierReleaseStaysUntilKeepIsGiven(int nights) throws Exception {
    runEarlierRelease(nights, 10);
    List<Integer> before = generations();
    run(2, NO_OPTIONS);
    assertThat(generations()).containsAll(before);

    run(keep(3));
    assertThat(generations()).hasSize(3);
  }

  @Test
  void aJobThatHasUsedTheEarlierDefaultGoesOnWithIt() throws Exception {
    runEarlierRelease(8, 7);
    run(2, NO_OPTIONS);
    assertThat(generations()).hasSize(7);
  }

  @Test
  void onlyADailyOrWeeklyHistoryGetsTheFormatThatTheEarlierReleaseRefuses() throws Exception {
    assertThat(run(keep(30)).version()).isEqualTo(2);
    assertThat(run(new HistoryPolicy(null, 1, null, null)).version()).isEqualTo(3);
    assertThat(run(new HistoryPolicy(null, 0, 1, null)).version()).isEqualTo(3);
    assertThat(run(NO_OPTIONS).version()).isEqualTo(3);
    assertThat(run(new HistoryPolicy(null, null, 0, null)).version()).isEqualTo(2);
  }

  @Test
  void aRunThatFailsDeletesNothingAndChangesNoPolicy() throws Exception {
    run(3, keep(5));
    try (BackupDirectory failing = BackupDirectory.forWriting(root, keep(1))) {
      failing.prune(true);
      SmallBackups.copy(failing, 10, List.of());
    }
    run(NO_OPTIONS);
    assertThat(generations()).containsExactly(4, 3, 2, 1);
  }

  @Test
  void aGenerationThatIsDamagedAfterItWasIndexedPushesOutNoOther() throws Exception {
    run(3, keep(3));
    Files.write(root.resolve(Layout.generation(2)), new byte[3]);
    run(keep(3));
    Files.delete(root.resolve(Layout.generation(2)));
    assertThat(generations()).containsExactly(4, 3, 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {".snapshot", ".DS_Store", "@eaDir", "lost+found"})
  void whatAFileServerAddsIsLeftAlone(String name) throws Exception {
    Files.createDirectory(root.resolve(name));
    run(keep(1));
    Files.createDirectory(root.resolve(Layout.DATA).resolve(name));
    run(keep(1));

    assertThat(generations()).containsExactly(2);
    assertThat(root.resolve(Layout.DATA).resolve(name)).exists();
  }

  @Test
  void anotherFileIsNamed() throws Exception {
    Files.createFile(root.resolve("notes.txt"));
    assertThatThrownBy(() -> run(NO_OPTIONS)).hasMessageContaining("it contains notes.txt");
  }

  @Test
  void aPauseSyncsOnlyWhatIsWorthKeepingAndNeverWhenItIsUrgent() throws Exception {
    ChunkFiles files = new ChunkFiles(root.resolve(Layout.partition(TOPIC_ID, 0)));
    try (ChunkWriter writer = files.write(List.of(), 0)) {
      writer.append(batch(0, 10));
      writer.pause(false);
      writer.append(batch(1, 2_000_000));
      writer.pause(true);
      writer.drop(chunk -> false);
      assertThat(files.progress()).isEmpty();

      writer.pause(false);
      assertThat(SmallBackups.endOf(files, files.progress())).isEqualTo(2);
      writer.append(batch(2, 10));
      writer.pause(true);
      assertThat(writer.finish()).hasSize(1);
      assertThat(SmallBackups.endOf(files, writer.chunks())).isEqualTo(3);
    }
  }
}
