package dev.tidemark.quorum;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Times small syncs while there is no leader and slow syncs have raised the {@link TimeoutFloor}.
 * Voters that wait for their timers sync nothing else, so they would not notice that the disk is
 * fast again.
 */
final class SyncProbe {
  private static final Logger LOG = LoggerFactory.getLogger(SyncProbe.class);

  /** Recovery deletes temporary files, should a crash leave this one. */
  private static final String FILE = "sync-probe" + FileNames.TEMPORARY;

  private static final int BYTES = 512;
  private static final long MIN_PAUSE_MS = 100;
  private static final long MAX_PAUSE_MS = 1_000;

  private final Directory dir;
  private final Shard shard;
  private final TimeoutFloor floor;
  private final Runnable onMeasured;
  private boolean isWanted;
  private boolean isRunning;
  private long pauseMs = MAX_PAUSE_MS;

  SyncProbe(Directory dir, Shard shard, TimeoutFloor floor, Runnable onMeasured) {
    this.dir = dir;
    this.shard = shard;
    this.floor = floor;
    this.onMeasured = onMeasured;
  }

  /** Call after each poll. */
  void update(boolean hasLeader) {
    isWanted = !hasLeader && floor.isRaisedBySyncs();
    if (!isWanted) {
      pauseMs = MAX_PAUSE_MS;
    } else if (!isRunning) {
      shard.timers().schedule(pauseMs, this::measure);
      isRunning = true;
    }
  }

  void stop() {
    isWanted = false;
  }

  private void measure() {
    if (!isWanted) {
      isRunning = false;
      return;
    }
    long startMs = shard.clock().monotonicMs();
    shard
        .background()
        .run(
            "sync probe",
            this::writeAndSync,
            Reply.of(
                done -> onSynced(shard.clock().monotonicMs() - startMs),
                failure -> {
                  isRunning = false;
                  LOG.debug("Could not time a sync in {}", dir.path(), failure);
                }));
  }

  private boolean writeAndSync() throws IOException {
    try (LogFile file = dir.open(FILE, Directory.OpenMode.READ_WRITE)) {
      file.write(ByteBuffer.allocate(BYTES), 0);
      file.sync();
    }
    dir.delete(FILE);
    return true;
  }

  private void onSynced(long durationMs) {
    isRunning = false;
    // A slow disk is spared, and on a fast one the floor falls quickly.
    pauseMs = Math.max(MIN_PAUSE_MS, Math.min(MAX_PAUSE_MS, 2 * durationMs));
    floor.onSync(durationMs);
    onMeasured.run();
  }
}
