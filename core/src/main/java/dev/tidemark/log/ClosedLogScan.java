package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.check.Damage;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.log.check.RangeScan;
import dev.tidemark.log.check.SegmentRange;
import dev.tidemark.log.check.SegmentReplacement;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.PartitionFiles;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentView;
import dev.tidemark.log.segment.StoredBatchRules;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds and patches damaged batches in the files of a log that recovery has rejected. It starts
 * with the newest segment, which recovery is likeliest to have read, and ends with the first one
 * that it has patched. The methods block, and run one at a time.
 *
 * <p>Such a log may have diverged from its leader, and its leader epoch file may lack unsynced
 * epochs. So a patch needs evidence that it restores the same batches: either a valid batch follows
 * the damage and confirms the epoch file, or the damaged batch still has the patch's CRC or
 * content.
 */
public final class ClosedLogScan {
  private static final int CRC_AT = BatchHeader.CRC_COVERS_FROM - Integer.BYTES;

  private final LogId id;
  private final Directory dir;
  private final StoredBatchRules rules;
  private final NavigableSet<Long> remaining = new TreeSet<>();
  private final long activeBaseOffset;
  private final List<SegmentRange> lost;
  private SegmentView segment;
  private int position;
  private long nextOffset;
  private boolean hasPatched;

  public ClosedLogScan(LogId id, Directory dir) throws IOException {
    this.id = id;
    this.dir = dir;
    LeaderEpochs epochs =
        id.topicId().equals(PartitionFiles.topicIdIn(dir)) && dir.exists(FileNames.EPOCHS)
            ? LeaderEpochs.parse(dir.readAll(FileNames.EPOCHS))
            : null;
    this.rules = new StoredBatchRules(epochs == null ? new LeaderEpochs() : epochs, 0);
    this.segment = new SegmentView(dir, Long.MAX_VALUE, Long.MAX_VALUE, 0, ByteBuffer.allocate(0));
    if (epochs != null) {
      remaining.addAll(SegmentRange.baseOffsetsIn(dir.list()));
    }
    this.activeBaseOffset = remaining.isEmpty() ? -1 : remaining.last();
    this.lost = epochs == null ? List.of() : SegmentRange.lostIn(dir);
  }

  /** The sealed segments that are missing or too short. Does not block. */
  public List<SegmentRange> lostSegments() {
    return lost;
  }

  /**
   * Ends the scan of the last step's segment and returns it, unless it is the active one. Does not
   * block.
   */
  public @Nullable SegmentRange leaveSealedSegment() {
    if (segment.baseOffset() == activeBaseOffset) {
      return null;
    }
    position = segment.size();
    return new SegmentRange(segment.baseOffset(), segment.endOffset(), segment.size());
  }

  public SegmentReplacement startReplacing(SegmentRange range, long nowMs) throws IOException {
    return new SegmentReplacement(dir, range, rules.epochs(), nowMs);
  }

  /** Does not block. */
  public boolean isDone() {
    return position >= segment.size() && (hasPatched || remaining.isEmpty());
  }

  /** Reads up to {@link RangeScan#STEP_BYTES}. The next step skips damage that was not patched. */
  public Optional<Damage> step() throws IOException {
    if (position >= segment.size()) {
      startSegment(remaining.last());
    }
    var origin = new RangeScan.Origin(id, new Segment(dir, segment.baseOffset(), 0, 0), 0, 0, 0, 0);
    RangeScan scan = new RangeScan(origin, rules, segment, nextOffset, segment.endOffset());
    RangeCheck check = scan.checkBatchesFrom(position);
    Damage damage = check.damage();
    nextOffset = check.nextOffset();
    if (nextOffset >= segment.endOffset()) {
      position = segment.size();
    } else {
      position = damage == null ? scan.position() : damage.position() + damage.bytes();
    }
    return Optional.ofNullable(damage);
  }

  private void startSegment(long baseOffset) throws IOException {
    remaining.remove(baseOffset);
    long endOffset = Math.min(segment.baseOffset(), baseOffset + Integer.MAX_VALUE + 1);
    String name = FileNames.of(baseOffset, FileNames.LOG);
    // A replacement deletes the segments below the leader's log start offset.
    int size = dir.exists(name) ? (int) Math.min(Integer.MAX_VALUE, dir.size(name)) : 0;
    segment = new SegmentView(dir, baseOffset, endOffset, size, ByteBuffer.allocate(0));
    position = 0;
    nextOffset = baseOffset;
  }

  /**
   * Durably overwrites the damage of the last step, if the batches restore it.
   *
   * @param batches another replica's, from the damage's start offset on
   * @return false if nothing was written
   */
  public boolean patch(Damage damage, byte[] batches) throws IOException {
    if (batches.length < BatchHeader.SIZE || !dir.exists(segment.name())) {
      return false;
    }
    try (LogFile file = dir.open(segment.name(), OpenMode.READ_WRITE)) {
      ByteBuffer patch = partThatFits(file, damage, ByteBuffer.wrap(batches));
      if (patch == null
          || rules.epochs().epochForOffset(damage.startOffset()) == LeaderEpochs.NONE
          || rules.violationIn(patch, damage.startOffset(), damage.endOffset()) != null) {
        return false;
      }
      file.write(patch.duplicate(), damage.position());
      file.sync();
      hasPatched = true;
      position = damage.position() + patch.limit();
      nextOffset = Scrubbing.endOffset(patch);
      return true;
    }
  }

  private @Nullable ByteBuffer partThatFits(LogFile file, Damage damage, ByteBuffer batches)
      throws IOException {
    if (damage.position() + damage.bytes() < segment.size()) {
      return batches.limit() == damage.bytes() ? batches : null;
    }
    long bytes = new BatchHeader().wrap(batches, 0).sizeInBytes();
    if (bytes < BatchHeader.SIZE || bytes > Math.min(damage.bytes(), batches.limit())) {
      return null;
    }
    ByteBuffer first = batches.limit((int) bytes);
    ByteBuffer stored = ByteBuffer.allocate((int) bytes);
    file.read(stored, damage.position());
    boolean isSameBatch =
        stored.getInt(CRC_AT) == first.getInt(CRC_AT)
            || stored
                .position(BatchHeader.CRC_COVERS_FROM)
                .equals(first.duplicate().position(BatchHeader.CRC_COVERS_FROM));
    return isSameBatch ? first : null;
  }
}
