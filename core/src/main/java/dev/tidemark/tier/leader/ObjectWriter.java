package dev.tidemark.tier.leader;

import dev.tidemark.env.FileSlice;
import dev.tidemark.env.ObjectStore;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.log.segment.StoredBatchRules;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.tier.BadObjectException;
import dev.tidemark.tier.ClusterStore;
import dev.tidemark.tier.Footer;
import dev.tidemark.tier.RemoteObject;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Verifies batches of a log and writes them as one object, on a background thread. It holds only
 * one part in the heap at a time.
 */
final class ObjectWriter {
  /** The uploads of all shards check larger batches one at a time, which bounds their memory. */
  private static final int LARGE_BYTES = 2 << 20;

  private static final Object LARGE_SCANS = new Object();

  /** Batches of the log, all below {@code nextOffset}. */
  record Part(FileSlice slice, long nextOffset) {}

  /**
   * What the shard knows of the object.
   *
   * @param mark the mark that the object extends
   * @param arrivalMs see {@link RemoteObject#arrivalMs}
   * @param minTimestampMs the least that the name may give as the largest timestamp
   * @param epochs the log's, to check those of the batches
   */
  record Plan(
      LogId log,
      TierMark mark,
      long startOffset,
      long id,
      long nowMs,
      long arrivalMs,
      long minTimestampMs,
      List<EpochStart> epochs,
      int rangeBytes) {}

  /** The object, or else what is wrong with the local log at {@code offset}. */
  record Result(@Nullable RemoteObject object, String damage, long offset) {}

  private final Plan plan;
  private final List<Part> parts;
  private final List<AbortedTxn> aborted;
  private final List<Footer.Range> ranges = new ArrayList<>();
  private final List<EpochStart> epochs = new ArrayList<>();
  private final MessageDigest digest = ObjectStore.Content.newDigest();
  private int bytes;
  private long endOffset;

  ObjectWriter(Plan plan, List<Part> parts, List<AbortedTxn> aborted) {
    this.plan = plan;
    this.parts = parts;
    this.aborted = aborted;
    this.endOffset = plan.startOffset;
  }

  Result write(ClusterStore store) throws IOException {
    int largest = parts.stream().mapToInt(part -> part.slice.length()).max().orElseThrow();
    String damage;
    synchronized (largest > LARGE_BYTES ? LARGE_SCANS : this) {
      damage = scan(largest);
    }
    if (damage != null) {
      return new Result(null, damage, endOffset);
    }
    long maxMs = ranges.stream().mapToLong(Footer.Range::maxTimestampMs).max().orElseThrow();
    RemoteObject object =
        new RemoteObject(
            plan.mark.generation(),
            plan.startOffset,
            endOffset,
            Math.max(plan.minTimestampMs, maxMs < 0 ? plan.nowMs : maxMs),
            epochs.get(0).epoch(),
            epochs.get(epochs.size() - 1).epoch(),
            bytes,
            plan.id,
            plan.mark.head(),
            plan.arrivalMs);
    Footer footer = new Footer(ranges, epochs, aborted);
    byte[] tail = footer.toBytes(plan.id);
    digest.update(tail);
    store.put(
        object.keyIn(plan.log),
        ObjectStore.Content.of(
            () -> new SequenceInputStream(new PartsStream(parts), new ByteArrayInputStream(tail)),
            (long) bytes + tail.length,
            digest));
    // The store has checked the digest. This shows that the object can be read, and is whole.
    try {
      Footer _ = Footer.read(store, plan.log, object);
    } catch (BadObjectException e) {
      throw new IOException("The store does not return what was written. " + e.getMessage(), e);
    }
    return new Result(object, "", endOffset);
  }

  /** Returns what is wrong with the batches, or null. */
  private @Nullable String scan(int largest) {
    var rules = new StoredBatchRules(LeaderEpochs.of(plan.epochs), plan.startOffset);
    ByteBuffer batches = ByteBuffer.allocate(largest);
    for (Part part : parts) {
      try {
        fill(batches.clear().limit(part.slice.length()), part.slice);
      } catch (IOException e) {
        return String.valueOf(e.getMessage());
      }
      // Only the log start offset can be inside a batch.
      long lowest = endOffset == plan.mark.startOffset() ? 0 : endOffset;
      String violation = rules.violationIn(batches.flip(), lowest, part.nextOffset);
      if (violation != null) {
        return violation;
      }
      if (new BatchHeader().wrap(batches, 0).lastOffset() < endOffset) {
        return "offsets out of order";
      }
      add(batches);
    }
    return null;
  }

  private static void fill(ByteBuffer target, FileSlice slice) throws IOException {
    while (target.hasRemaining()) {
      if (slice.read(target, target.position()) <= 0) {
        throw new IOException("the segment ends inside a batch");
      }
    }
  }

  private void add(ByteBuffer batches) {
    BatchHeader batch = new BatchHeader();
    long maxMs = -1;
    int from = 0;
    for (int at = 0; at < batches.limit(); ) {
      batch.wrap(batches, at);
      if (epochs.isEmpty() || epochs.get(epochs.size() - 1).epoch() != batch.leaderEpoch()) {
        epochs.add(new EpochStart(batch.leaderEpoch(), batch.baseOffset()));
      }
      maxMs = Math.max(maxMs, batch.maxTimestampMs());
      endOffset = batch.lastOffset() + 1;
      at += (int) batch.sizeInBytes();
      if (at == batches.limit() || at - from >= plan.rangeBytes) {
        int crc = Footer.crcOf(batches.slice(from, at - from));
        ranges.add(new Footer.Range(bytes + from, at - from, endOffset, maxMs, crc));
        from = at;
        maxMs = -1;
      }
    }
    digest.update(batches.duplicate());
    bytes += batches.limit();
  }

  /** Reads the parts from their files, one after the other. */
  private static final class PartsStream extends InputStream {
    private final ArrayDeque<Part> left;
    private int position;

    PartsStream(List<Part> parts) {
      left = new ArrayDeque<>(parts);
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      Part part = left.peek();
      if (part == null || length == 0) {
        return length == 0 ? 0 : -1;
      }
      int wanted = Math.min(length, part.slice.length() - position);
      int count = part.slice.read(ByteBuffer.wrap(target, offset, wanted), position);
      if (count <= 0) {
        throw new IOException("the log was truncated during the upload");
      }
      position += count;
      if (position == part.slice.length()) {
        left.remove();
        position = 0;
      }
      return count;
    }
  }
}
