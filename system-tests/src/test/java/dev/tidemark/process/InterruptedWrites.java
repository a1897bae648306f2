package dev.tidemark.process;

import dev.tidemark.env.Directory;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.segment.SegmentEnd;
import dev.tidemark.log.segment.TxnIndexChecksum;
import dev.tidemark.server.fs.FileDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The writes that a kill has interrupted in a log directory, which every release reports at its
 * next start. They are found in the files, so that a release cannot excuse its own misreading.
 *
 * @param reports a pattern for each log line that they explain
 */
record InterruptedWrites(List<String> reports) {
  static final InterruptedWrites NONE = new InterruptedWrites(List.of());

  /** Linux ends the write of a killed process only between pages, of this size or a multiple. */
  static final int PAGE_BYTES = 4096;

  static InterruptedWrites in(Path logDir) throws IOException {
    Directory root = new FileDirectory(logDir);
    List<String> reports = new ArrayList<>();
    for (String partition : root.list()) {
      if (root.isDirectory(partition)) {
        addReports(partition, root.directory(partition), reports);
      }
    }
    return new InterruptedWrites(reports);
  }

  private static void addReports(String partition, Directory dir, List<String> reports)
      throws IOException {
    long last = -1;
    for (String name : dir.list()) {
      long swapped = FileNames.offsetIn(name, FileNames.LOG + FileNames.SWAP);
      long segment = FileNames.offsetIn(name, FileNames.LOG);
      last = Math.max(last, segment);
      if (swapped >= 0 || (segment >= 0 && hasEmptyChecksum(dir, segment))) {
        String file = FileNames.of(Math.max(swapped, segment), FileNames.LOG);
        reports.add("damaged indexes of \\Q%s/%s\\E ".formatted(dir.path(), file));
      }
    }
    // A torn batch looks like a shortened file, so the replica withdraws; see decision 0022.
    if (last >= 0
        && dir.size(FileNames.of(last, FileNames.LOG)) % PAGE_BYTES == 0
        && SegmentEnd.of(dir, last, -1).isTorn()) {
      reports.add(" \\Q%s\\E cannot be opened .* may have lost records".formatted(partition));
    }
  }

  /** The last step of a compaction's swap creates this file, and then writes it. */
  private static boolean hasEmptyChecksum(Directory dir, long baseOffset) throws IOException {
    String name = TxnIndexChecksum.name(baseOffset);
    return dir.exists(name) && dir.size(name) == 0;
  }

  boolean explain(String line) {
    return reports.stream().anyMatch(report -> line.matches(".*" + report + ".*"));
  }
}
