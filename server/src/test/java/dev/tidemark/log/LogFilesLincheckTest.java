package dev.tidemark.log;

import static dev.tidemark.race.Interleavings.explore;
import static dev.tidemark.race.Interleavings.inParallel;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.file.DeferredRenames;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.NewLogDirectory;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.LogEditor;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.race.Interleavings;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** File operations that a shard and a background thread may both start. */
@Tag("slow")
@Tag("random")
class LogFilesLincheckTest {
  private static final LogId ID = new LogId("tides", 0, new Uuid(1, 1));

  @Test
  void bothCallersOfASyncSeeItsFailure() {
    explore(() -> {
      AtomicBoolean hasFailed = new AtomicBoolean();
      LogFlush.TruncationStep failsOnce =
          () -> {
            if (!hasFailed.getAndSet(true)) {
              throw new IOException("Input/output error");
            }
          };
      var flush =
          new LogFlush(
              null,
              failsOnce,
              JournaledAppends.MarkChange.NONE,
              0,
              0,
              List.of(),
              List.of(),
              null,
              null,
              List.of(),
              false);
      Interleavings.Action sync = () -> assertThrows(IOException.class, flush::syncFiles);
      inParallel(sync, sync);
    });
  }

  @Test
  @Tag("nightly")
  void aWriteThatOvertakesTheCreationOfItsDirectoryFindsItCreatedOnce() {

    explore(() -> {
      AtomicInteger creations = new AtomicInteger();
      Directory folder = new VirtualDisk(1).root().directory(ID.dirName());
      var directory = new NewLogDirectory(ID, folder, creations::incrementAndGet);
      inParallel(directory::create, () -> assertEquals(2, directory.list().size()));
      assertEquals(1, creations.get());
    });
  }

  @Test
  void deferredRenamesRunOnceAndInOrderBeforeAnyCallerSeesTheDirectory() {
    explore(() -> {
      StringBuilder ran = new StringBuilder();
      var directory = new DeferredRenames(null);
      directory.defer(List.of("a"), dir -> ran.append('a'));
      inParallel(
          directory::finish,
          () -> {
            directory.defer(List.of("b"), dir -> ran.append('b'));
            directory.readyFor("b");
            assertEquals("ab", ran.toString());
          });
      assertEquals("ab", ran.toString());
    });
  }

  @Test
  @Tag("nightly")
  void aDiscardedRollWritesNoFileAfterwards() {
    explore(() -> {
      Directory folder = new VirtualDisk(1).root().directory(ID.dirName());
      folder.create();
      PartitionLog log =
          PartitionLog.open(
              ID, folder, LogConfig.defaults(), LogOpenOptions.unknown(), new VirtualClock(0));
      SegmentRoll roll = new SegmentRoll(log.state(), 1);
      List<String> whenDiscarded = new ArrayList<>();
      inParallel(
          () -> {
            try {
              roll.writeFiles();
            } catch (IOException e) {
              assertFalse(folder.exists(FileNames.of(1, FileNames.LOG)));
            }
          },
          () -> {
            roll.discard();
            whenDiscarded.addAll(folder.list());
          });
      assertEquals(whenDiscarded, folder.list());
    });
  }

  @Test
  @Tag("nightly")
  void concurrentCommitsOfAManifestLoseNoEdit() {
    explore(() -> {
      Directory partition = new VirtualDisk(1).root();
      LogEditor editor = new LogEditor(partition, () -> new LogEdit.Open(0, false, 0));
      editor.startEmpty();
      inParallel(
          () -> editor.expectEnd(7),
          () -> {
            editor.apply(new LogEdit.SetStart(3));
            editor.commit();
          });
      assertEquals(7, ManifestFile.read(partition).expectedEndOffset());
      assertEquals(3, ManifestFile.read(partition).logStartOffset());
    });
  }
}
