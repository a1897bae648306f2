package dev.tidemark.logdir;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.CopySource;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.TailCopy;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.journal.JournalReplay;
import java.io.IOException;
import java.nio.ByteBuffer;

/** The copy of a log that is being built in another log directory. Its operations block. */
public final class FutureLog {
  private static final int STEP_BYTES = 1 << 20;

  private final Directory logDir;
  private final String name;
  private final PartitionLog log;
  private volatile boolean promoted;

  private FutureLog(Directory logDir, String name, PartitionLog log) {
    this.logDir = logDir;
    this.name = name;
    this.log = log;
  }

  /** Creates an empty copy in {@code logDir}, replacing that of an earlier attempt. */
  public static FutureLog create(
      LogId id, Directory logDir, LogConfig config, long logStartOffset, Clock clock)
      throws IOException {
    String name = LogDirectory.futureName(id);
    logDir.delete(name);
    PartitionLog log =
        PartitionLog.open(
            id,
            logDir.directory(name),
            config,
            new LogOpenOptions(false, 0, logStartOffset),
            clock);
    return new FutureLog(logDir, name, log);
  }

  public long endOffset() {
    return log.logEndOffset();
  }

  public long sizeInBytes() {
    return log.sizeInBytes();
  }

  /** Discards the copied records, and restarts at the log start offset of {@code source}. */
  public void startOver(CopySource source) throws IOException {
    source.start(log);
  }

  public void append(CopySource.Step step) throws IOException {
    step.appendTo(log);
  }

  public void flush() throws IOException {
    log.syncs().flushAndWait();
  }

  /** Copies the rest of a source that is no longer written to, and closes the copy cleanly. */
  public void complete(PartitionLog source, CopySource attempt) throws IOException {
    while (log.logEndOffset() < source.logEndOffset()) {
      CopySource.Step step = attempt.read(log.logEndOffset(), STEP_BYTES);
      if (step.isEmpty()) {
        throw new IOException(source.id() + " cannot be read at offset " + log.logEndOffset());
      }
      append(step);
    }
    attempt.finish(log);
    copyLostTails(source.dir());
    JournalReplay.onCopied(source.dir(), log.dir());
    log.close(true);
  }

  private void copyLostTails(Directory from) throws IOException {
    for (String file : from.list()) {
      if (TailCopy.isLostTailFile(file)) {
        copy(from, file);
      }
    }
  }

  private void copy(Directory from, String name) throws IOException {
    ByteBuffer part = ByteBuffer.allocate(STEP_BYTES);
    try (LogFile source = from.open(name, OpenMode.READ);
        LogFile target = log.dir().open(name, OpenMode.READ_WRITE)) {
      long position = 0;
      while (source.read(part, position) > 0) {
        int length = part.flip().remaining();
        target.write(part, position);
        position += length;
        part.clear();
      }
      target.sync();
    }
  }

  /** Renames the completed copy to the partition's directory name. */
  public void promote() throws IOException {
    logDir.rename(name, log.id().dirName());
    promoted = true;
    logDir.sync();
  }

  /** True once the copy has been renamed, which makes it the current log. */
  public boolean isPromoted() {
    return promoted;
  }

  public void close() throws IOException {
    log.close(false);
  }

  public void abandon() throws IOException {
    close();
    logDir.delete(name);
  }
}
