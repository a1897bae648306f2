package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Probe;
import java.util.List;

/**
 * Does the work of many flushes with one sync of their volume. The journal cannot take the first
 * append after a log's creation, opening or roll, which also needs new names and small files on
 * disk. That is up to five syncs for each log, and it often concerns all logs at once.
 */
public final class SharedSync {
  private SharedSync() {}

  /**
   * Syncs the files of these tasks together, as far as that is possible and pays. The caller still
   * runs and completes each task, which does whatever is left and reports any failure. Blocks.
   *
   * @return false if nothing was synced
   */
  public static boolean tryRun(Directory logDir, List<FlushTask> tasks) {
    if (tasks.size() < 2) {
      return false;
    }
    List<LogFlush> flushes =
        tasks.stream().map(FlushTask::flush).filter(one -> one.prepareToShare(logDir)).toList();
    if (flushes.size() < 2) {
      return false;
    }
    List<String> names = flushes.stream().map(LogFlush::dirName).toList();
    int syncs = flushes.stream().mapToInt(LogFlush::separateSyncs).sum();
    // Without its mark, the journal could not replace what the segment has yet to get.
    boolean endsMarks = flushes.stream().anyMatch(one -> one.marks().ended() != null);
    if (endsMarks && !logDir.syncAll(names, syncs)) {
      return false;
    }
    flushes.forEach(LogFlush::changeMarksToShare);
    if (!logDir.syncAll(names, syncs)) {
      return false;
    }
    Probe.FLUSHES_SHARE_A_SYNC.reached();
    flushes.forEach(LogFlush::onSharedSync);
    return true;
  }
}
