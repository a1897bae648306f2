package dev.tidemark.server.fs;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.journal.JournalReplay;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.monitor.DiskTrend;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that reserves space in a log directory when its volume runs low. Once the volume is full,
 * the file shrinks to make room for any write except a partition's records, so that the node can
 * still start, commit metadata and delete segments. Thread-safe.
 */
public final class DiskReserve {
  private static final Logger LOG = LoggerFactory.getLogger(DiskReserve.class);
  private static final String FILE = "tidemark-reserve";
  private static final long CHECK_INTERVAL_MS = 1_000;

  /**
   * The reserve grows once free space falls below this, which is more than a node writes between
   * two checks.
   */
  private static final long LOW_BYTES = 4L << 30;

  private static final long MAX_BYTES = 64 << 20;
  private static final int VOLUME_FRACTION = 16;
  private static final int STEP_BYTES = 64 << 10;

  /**
   * Growing the reserve leaves at least this much space free, so that partitions can resume
   * writing.
   */
  private static final long LEFT_FREE_BYTES = 4 << 20;

  private final Path directory;
  private final Path file;
  private final DiskGrowth growth;

  public DiskReserve(Path directory) {
    this.directory = directory;
    this.file = directory.resolve(FILE);
    this.growth = new DiskGrowth(directory.toString());
  }

  /** How fast the volume has filled during the checks, not counting the reserve. */
  public DiskTrend trend() {
    return growth.trend();
  }

  /**
   * Whether the file holds a partition's records. Writes to such a file must not use the reserve,
   * because they would exhaust it.
   */
  static boolean holdsRecords(Path path) {
    String name = String.valueOf(path.getFileName());
    return (name.contains(".log")
            || name.contains(".losttail")
            || JournalReplay.isJournalFile(name))
        && !OpenFiles.isMetadata(path);
  }

  /** Grows the reserve as needed, in the background, until the shard stops. */
  public void maintain(Shard shard) {
    shard
        .background()
        .run(
            "reserve " + directory,
            () -> grow(shard.clock().monotonicMs()),
            Reply.whenDone(failure -> {
              if (failure != null) {
                LOG.debug("Cannot grow {}", file, failure);
              }
              shard.timers().schedule(CHECK_INTERVAL_MS, () -> maintain(shard));
            }));
  }

  private Path grow(long nowMs) throws IOException {
    File volume = directory.toFile();
    long freeBytes = volume.getUsableSpace();
    growth.record(nowMs, freeBytes + file.toFile().length());
    if (freeBytes < LOW_BYTES && Files.exists(directory.resolve(LogDirIdentity.FILE))) {
      long missingBytes =
          Math.min(MAX_BYTES, volume.getTotalSpace() / VOLUME_FRACTION) - file.toFile().length();
      for (long remaining = Math.min(missingBytes, freeBytes - LEFT_FREE_BYTES);
          remaining > 0;
          remaining -= STEP_BYTES) {
        appendStep();
      }
    }
    return file;
  }

  private synchronized void appendStep() throws IOException {
    byte[] filler = new byte[STEP_BYTES];
    ThreadLocalRandom.current().nextBytes(filler); // file systems may compress zeros away
    FileAccess.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE).close();
    Files.write(file, filler, StandardOpenOption.APPEND);
  }

  /**
   * Shrinks the reserve after a write to {@code path} has failed, by twice as much on each retry.
   * Returns false if no space was freed.
   */
  boolean releaseFor(Path path, int retries) {
    return path.startsWith(directory) && shrink((long) STEP_BYTES << retries);
  }

  private synchronized boolean shrink(long bytes) {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      long size = channel.size();
      channel.truncate(Math.max(0, size - bytes));
      return size > 0;
    } catch (IOException e) {
      return false; // the caller reports the full disk
    }
  }
}
