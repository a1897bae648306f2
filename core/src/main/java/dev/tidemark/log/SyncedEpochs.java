package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.segment.BatchScanner;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Checks the leader epochs of a Raft log's batches, which no CRC covers, although they decide
 * elections and truncations. Epochs never fall, each starts with a control batch, and a node stores
 * an epoch before it appends in it.
 */
final class SyncedEpochs {
  private final LeaderEpochs stored;
  private final LeaderEpochs scanned = new LeaderEpochs();
  private final long startOffset;
  private final int maxEpoch;
  private int previous;

  SyncedEpochs(Directory dir, SyncedLogCheck.Expected expected, long startOffset)
      throws IOException {
    LeaderEpochs parsed =
        dir.exists(FileNames.EPOCHS) ? LeaderEpochs.parse(dir.readAll(FileNames.EPOCHS)) : null;
    this.stored = parsed == null ? new LeaderEpochs() : parsed;
    this.startOffset = startOffset;
    this.maxEpoch = expected.maxEpoch();
    EpochEnd snapshot = expected.snapshot();
    this.previous =
        startOffset == snapshot.endOffsetExclusive() ? snapshot.epoch() : LeaderEpochs.NONE;
  }

  /** Returns why the batch's epoch must be wrong, or null. Call with each valid batch, in order. */
  @Nullable String check(LogFile file, BatchScanner scanner) throws IOException {
    int epoch = scanner.header().leaderEpoch();
    String contradiction =
        maxEpoch == LogOpenOptions.ANY_EPOCH ? null : contradiction(file, scanner);
    if (contradiction != null) {
      return "has a batch of epoch %d, although %s".formatted(epoch, contradiction);
    }
    previous = epoch;
    scanned.assign(epoch, scanner.header().baseOffset());
    return null;
  }

  private @Nullable String contradiction(LogFile file, BatchScanner scanner) throws IOException {
    BatchHeader batch = scanner.header();
    int epoch = batch.leaderEpoch();
    if (epoch > maxEpoch) {
      return FileNames.QUORUM + " has epoch " + maxEpoch;
    }
    boolean mayRise = batch.isControl() || previous == LeaderEpochs.NONE;
    if (epoch < previous || (epoch > previous && !mayRise)) {
      return "the previous one has epoch " + previous;
    }
    if (!mayRise) {
      return null;
    }
    // The epoch file may lag or be damaged itself. So it counts only where it lists this batch,
    // and the next batch overrules it.
    int listed = stored.epochForOffset(batch.baseOffset());
    boolean isListed = listed != stored.epochForOffset(batch.baseOffset() - 1);
    if (!isListed || listed == epoch || listed > maxEpoch) {
      return null;
    }
    var next = new BatchScanner(file, scanner.nextPosition(), file.size(), BatchHeader.SIZE);
    return next.next() && !next.header().isControl() && next.header().leaderEpoch() == epoch
        ? null
        : FileNames.EPOCHS + " has epoch " + listed;
  }

  /** Whether the epoch file agrees with the checked batches. */
  boolean matchesFile() {
    return stored.startsFrom(startOffset).equals(scanned.starts());
  }
}
