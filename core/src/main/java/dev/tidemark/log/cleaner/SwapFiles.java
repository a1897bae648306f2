package dev.tidemark.log.cleaner;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.segment.BatchScanner;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes a segment replacement that a crash interrupted. A {@code .swap} segment is complete, so
 * the segments in its offset range are deleted and it is renamed.
 */
public final class SwapFiles {
  private static final Logger LOG = LoggerFactory.getLogger(SwapFiles.class);

  private SwapFiles() {}

  /** Returns the directory's file names afterwards. */
  public static List<String> complete(Directory dir) throws IOException {
    List<String> names = dir.list();
    if (names.stream().noneMatch(name -> name.endsWith(FileNames.SWAP))) {
      return names;
    }
    for (String name : names) {
      if (!name.endsWith(FileNames.SWAP)) {
        continue;
      }
      String target = name.substring(0, name.length() - FileNames.SWAP.length());
      long base = FileNames.offsetIn(target, FileNames.LOG);
      if (base >= 0) {
        LOG.warn(
            "Completing an interrupted compaction: {}/{} replaces its source segments",
            dir.path(),
            name);
        removeRange(dir, base, lastOffset(dir, name, base));
        renameTransactionIndex(dir, base);
        dir.rename(name, target);
        dir.sync();
      }
    }
    return deleteOtherIndexes(dir);
  }

  /**
   * Gives the new transaction index its final name. Unlike the other indexes it must be kept,
   * because recovery does not rescan synced segments. A swap renames it before the log file, so a
   * missing .swap file means that it was already renamed or never existed.
   */
  private static void renameTransactionIndex(Directory dir, long base) throws IOException {
    String index = FileNames.of(base, FileNames.TXN_INDEX);
    if (dir.exists(index + FileNames.SWAP)) {
      dir.rename(index + FileNames.SWAP, index);
    }
  }

  /** Deletes the remaining .swap indexes, which recovery rebuilds. */
  private static List<String> deleteOtherIndexes(Directory dir) throws IOException {
    for (String name : dir.list()) {
      if (name.endsWith(FileNames.SWAP)) {
        dir.delete(name);
      }
    }
    return dir.list();
  }

  private static long lastOffset(Directory dir, String name, long base) throws IOException {
    long last = base;
    try (LogFile file = dir.open(name, OpenMode.READ)) {
      BatchScanner scanner = new BatchScanner(file, 0, file.size(), BatchScanner.LONG_SCAN_BYTES);
      while (scanner.next()) {
        last = scanner.header().lastOffset();
      }
    }
    return last;
  }

  private static void removeRange(Directory dir, long first, long last) throws IOException {
    for (String name : dir.list()) {
      long base = FileNames.offsetIn(name, FileNames.LOG);
      if (base >= first && base <= last) {
        for (String suffix : FileNames.SEGMENT_SUFFIXES) {
          // Keeps the first segment's transaction index, which may already be the new one. If it is
          // still the old one, its extra entries refer to transactions whose records are gone,
          // which is harmless.
          if (base > first || !suffix.equals(FileNames.TXN_INDEX)) {
            dir.delete(FileNames.of(base, suffix));
          }
        }
      }
    }
  }
}
