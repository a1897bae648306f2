package dev.tidemark.bench.rig;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;

/** Delays the metadata syncs of either product, through a preloaded library. Needs {@code cc}. */
public record SlowSyncs(Path library, Path delayFile) {
  /** Compiles the library. There is no delay at first. */
  public static SlowSyncs build(Rig rig) throws IOException, InterruptedException {
    Path directory = rig.newDirectory("slow-syncs");
    Path source = Rig.extract("slow-syncs.c", directory);
    Path library = directory.resolve("slow-syncs.so");
    rig.run("cc", "-shared", "-fPIC", "-o", library.toString(), source.toString());
    return new SlowSyncs(library, directory.resolve("delay"));
  }

  /** Returns the wrapper for {@link Cluster#launch(int, List)}. */
  public List<String> wrapper() {
    return List.of("env", "LD_PRELOAD=" + library, "SYNC_DELAY_FILE=" + delayFile);
  }

  /** Sets the delay of every later sync, also in running nodes. */
  public void setDelayMs(int delayMs) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(delayFile.toFile(), "rw")) {
      file.setLength(delayMs);
    }
  }
}
