package dev.tidemark.tier.leader;

import dev.tidemark.env.FileSlice;
import dev.tidemark.env.Reply;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.Prefetch;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.shard.Failures;
import dev.tidemark.tier.Bucket;
import dev.tidemark.tier.RemoteObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One object on its way to the bucket. The shard only locates its batches, a part in each event. It
 * holds an {@linkplain UploadSlots upload slot} until it is done.
 */
final class Upload {
  private static final int MAX_PART_BYTES = 1 << 20;

  /** A reader of few records downloads a range, and the footer has an entry for each. */
  private static final int RANGES_PER_PART = 8;

  /** These two bound the footer. */
  private static final int MAX_PARTS = 4_096;

  private static final int MAX_ABORTED = 20_000;

  /** Both arguments are null if there was nothing to upload, or the store has failed. */
  interface Callback {
    void onDone(@Nullable RemoteObject object, @Nullable String damage);
  }

  private final LeaderContext context;
  private final PartitionLeader leader;
  private final PartitionLog log;
  private final TierMark mark;
  private final long startOffset;
  private final long limit;
  private final Callback callback;
  private final List<ObjectWriter.Part> parts = new ArrayList<>();
  private final Set<AbortedTxn> aborted = new LinkedHashSet<>();
  private long nextOffset;
  private int bytes;
  private boolean isDone;

  /**
   * Uploads from the mark's end, or the log's start if that is higher, to at most {@code limit}.
   */
  Upload(
      LeaderContext context, PartitionLeader leader, TierMark mark, long limit, Callback callback) {
    this.context = context;
    this.leader = leader;
    this.log = leader.log();
    this.mark = mark;
    this.startOffset = Math.max(mark.endOffset(), log.logStartOffset());
    this.nextOffset = startOffset;
    this.limit = limit;
    this.callback = callback;
  }

  void start() {
    guard(() -> Prefetch.before(log, nextOffset, partBytes(), leader.background(), this::step));
  }

  private void guard(Runnable step) {
    Failures.runOrUndo(step::run, () -> finish(null, null));
  }

  private int partBytes() {
    return Math.min(MAX_PART_BYTES, context.objectBytes() / 4);
  }

  private void step() {
    guard(() -> {
      try {
        if (leader.isStopped()) {
          finish(null, null);
        } else if (addPart()) {
          context.shard().execute(this::start);
        } else {
          write();
        }
      } catch (LogOffsetOutOfRangeException e) {
        finish(null, null); // retention has overtaken the upload
      } catch (IOException e) {
        onDamage(String.valueOf(e.getMessage()), nextOffset);
      }
    });
  }

  /** Returns whether another part may follow. */
  private boolean addPart() throws IOException, LogOffsetOutOfRangeException {
    LogRead read = log.read(nextOffset, partBytes(), true, limit);
    FileSlice slice = read.slice();
    if (slice == null) {
      return false;
    }
    if (bytes > 0 && (long) bytes + read.length() > context.objectBytes()) {
      slice.release();
      return false;
    }
    parts.add(new ObjectWriter.Part(slice, read.nextOffset()));
    aborted.addAll(log.abortedTransactions(nextOffset, read.nextOffset()));
    bytes += read.length();
    nextOffset = read.nextOffset();
    return nextOffset < limit && parts.size() < MAX_PARTS && aborted.size() < MAX_ABORTED;
  }

  private void write() throws IOException {
    if (parts.isEmpty()) {
      finish(null, null);
      return;
    }
    long id = Math.max(1, context.shard().randomness().nextLong() >>> 1);
    long nowMs = context.shard().clock().wallMs();
    long arrivalMs = log.arrivals().latestMs(startOffset, nextOffset, nowMs);
    // Release 0.4.0 would not find an object with a longer name. It allows for an overstated
    // timestamp, which only makes a search read the footer.
    boolean hasField = context.tiers().hasCurrentFormat();
    ObjectWriter writer =
        new ObjectWriter(
            new ObjectWriter.Plan(
                log.id(),
                mark,
                startOffset,
                id,
                nowMs,
                hasField ? arrivalMs : -1,
                !hasField && log.arrivals().countFrom(startOffset) ? arrivalMs : -1,
                log.epochs().epochStarts(),
                partBytes() / RANGES_PER_PART),
            parts,
            aborted.stream().sorted(Comparator.comparingLong(AbortedTxn::firstOffset)).toList());
    context
        .tiers()
        .bucket()
        .run(
            Bucket.Lane.UPLOAD,
            writer::write,
            Reply.of(this::onWritten, failure -> finish(null, null)));
  }

  private void onWritten(ObjectWriter.Result result) {
    if (result.object() == null) {
      onDamage(result.damage(), result.offset());
    } else {
      finish(result.object(), null);
    }
  }

  private void onDamage(String cause, long offset) {
    if (leader.isStopped()) {
      finish(null, null); // the log may have been truncated since
      return;
    }
    finish(
        null,
        "%s cannot be uploaded until its log is repaired at or after offset %d: %s."
            .formatted(log.id(), offset, cause));
    context.onDamage().accept(log.id(), offset);
  }

  /** Closes the files of an upload that shutdown does not wait for. Its request then fails. */
  void abandon() {
    if (!isDone) {
      isDone = true;
      parts.forEach(part -> part.slice().release());
    }
  }

  private void finish(@Nullable RemoteObject object, @Nullable String damage) {
    if (!isDone) {
      abandon();
      context.slots().release();
      callback.onDone(object, damage);
    }
  }
}
