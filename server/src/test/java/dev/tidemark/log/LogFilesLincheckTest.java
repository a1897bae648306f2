package dev.tidemark.log;

import static dev.tidemark.race.Interleavings.explore;
import static dev.tidemark.race.Interleavings.inParallel;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.env.Directory;
import dev.tidemark.race.Interleavings;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** File operations that a shard and a background thread may both start. */
@Tag("slow")
class LogFilesLincheckTest {
  @Test
  void bothCallersOfASyncSeeItsFailure() {
    explore(
        () -> {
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
                  List.of(),
                  false);
          Interleavings.Action sync = () -> assertThrows(IOException.class, flush::syncFiles);
          inParallel(sync, sync);
        });
  }

  @Test
  @Tag("nightly")
  void aWriteThatOvertakesTheCreationOfItsDirectoryFindsItCreatedOnce() {
    LogId id = new LogId("tides", 0, new Uuid(1, 1));
    explore(
        () -> {
          AtomicInteger creations = new AtomicInteger();
          Directory folder = new VirtualDisk(1).root().directory(id.dirName());
          var directory = new NewLogDirectory(id, folder, creations::incrementAndGet);
          inParallel(directory::create, () -> assertEquals(2, directory.list().size()));
          assertEquals(1, creations.get());
        });
  }
}
