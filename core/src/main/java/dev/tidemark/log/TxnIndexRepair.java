package dev.tidemark.log;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Reply;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.TxnIndex;
import dev.tidemark.log.segment.TxnIndexChecksum;
import dev.tidemark.log.segment.TxnIndexSums;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rebuilds the damaged transaction indexes of a served log from its batches, one at a time, while
 * appends continue. The new index is written in the background and renamed over the old one. A
 * crash leaves either the new index or one that fails its checksum. Owned by the log's shard.
 */
final class TxnIndexRepair {
  private static final Logger LOG = LoggerFactory.getLogger(TxnIndexRepair.class);
  private static final String QUEUE = "indexes";
  private static final long FIRST_BACKOFF_MS = 500;
  private static final int MAX_DOUBLINGS = 7;

  private final PartitionLog log;
  private final LogState state;
  private final Background background;
  private @Nullable Rebuild running;
  private int failures;
  private long retryAtMs = Long.MIN_VALUE;

  TxnIndexRepair(PartitionLog log, Background background) {
    this.log = log;
    this.state = log.state();
    this.background = background;
  }

  /** Called by each reader that meets a damaged index, so a failed rebuild needs no timer. */
  void start() {
    if (running != null || log.isClosedOrFailed() || state.clock.monotonicMs() < retryAtMs) {
      return;
    }
    for (int i = 0; i < state.segments.count(); i++) {
      TxnIndexSums sums = state.segments.get(i).txnSums();
      if (sums != null && sums.isDamaged()) {
        Rebuild rebuild = new Rebuild(i);
        background.run(
            QUEUE, rebuild::write, Reply.whenDone(failure -> onWritten(rebuild, failure)));
        running = rebuild;
        return;
      }
    }
  }

  /** An abort marker was appended, which a running rebuild does not see. */
  void onAborted(Segment active, AbortedTxn txn) {
    if (running != null && running.segment.equals(active)) {
      running.appended.add(txn);
    }
  }

  private void onWritten(Rebuild rebuild, @Nullable Throwable failure) {
    running = null;
    if (log.isClosedOrFailed()) {
      return; // recovery deletes the file and rebuilds the index
    }
    if (!rebuild.isCurrent()) {
      rebuild.discard();
    } else if (failure != null) {
      onFailed(rebuild, failure);
    } else {
      try {
        log.status().guard("reindexing", rebuild::swapIn);
        failures = 0;
        LOG.warn("Rebuilt the missing or damaged transaction index of {}", rebuild.segment.path());
      } catch (IOException e) {
        onFailed(rebuild, e);
      }
    }
    start();
  }

  private void onFailed(Rebuild rebuild, Throwable failure) {
    retryAtMs =
        state.clock.monotonicMs() + (FIRST_BACKOFF_MS << Math.min(failures++, MAX_DOUBLINGS));
    LOG.error(
        "Cannot rebuild the transaction index of {} yet, so compaction and read_committed consumers wait: {}",
        rebuild.segment.path(),
        failure.getMessage());
    rebuild.discard();
  }

  private final class Rebuild {
    private final Segment segment;
    private final long endOffset;
    private final String name;
    private final String temporary;
    private final LogView view = log.view();
    private final List<AbortedTxn> appended = new ArrayList<>();
    private TxnIndexSums sums = TxnIndexSums.EMPTY;

    Rebuild(int index) {
      segment = state.segments.get(index);
      endOffset = state.segments.endOffset(index, state.logEndOffset());
      name = FileNames.of(segment.baseOffset(), FileNames.TXN_INDEX);
      temporary = name + FileNames.TEMPORARY;
    }

    /** Blocks. */
    TxnIndexSums write() throws IOException {
      try (LogFile file = state.dir.open(temporary, Directory.OpenMode.READ_WRITE)) {
        file.truncate(0);
        return view.readOrThrow(frozen -> {
          new ProducerReplay(frozen, false)
              .listAborted(
                  segment.baseOffset(), endOffset, txn -> sums = TxnIndex.append(file, sums, txn));
          file.sync();
          return sums;
        });
      }
    }

    boolean isCurrent() {
      return view.hasSameBatches();
    }

    void swapIn() throws IOException {
      if (!appended.isEmpty()) {
        try (LogFile file = state.dir.open(temporary, Directory.OpenMode.READ_WRITE)) {
          for (AbortedTxn txn : appended) {
            sums = TxnIndex.append(file, sums, txn);
          }
        }
      }
      log.activity().touch();
      state.rename(
          BackgroundFiles.Renaming.REINDEXING,
          List.of(segment),
          dir -> {
            dir.rename(temporary, name);
            TxnIndexChecksum.update(dir, segment.baseOffset(), sums.whole());
          });
      segment.txnIndex().onReplaced(sums);
      state.unsynced.markWritten(name);
      state.onTxnIndexRebuilt(segment);
    }

    void discard() {
      background.run(
          QUEUE,
          () -> {
            state.dir.delete(temporary);
            return temporary;
          },
          Reply.onFailure(
              failure -> LOG.debug("{} stays until the next start", temporary, failure)));
    }
  }
}
