package dev.tidemark.replica;

import dev.tidemark.log.EpochStart;
import dev.tidemark.log.LogRead;
import dev.tidemark.protocol.BatchHeader;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The leader's description of the batches in a Fetch response, which lets the follower check the
 * two header fields that no CRC covers.
 *
 * <p>A response holds file slices, which are read only as the follower receives them. If the leader
 * was deposed and has truncated meanwhile, they hold its successor's batches, with valid checksums
 * (KAFKA-18723). Appending one would hide the divergence below it. Its epoch need not be above the
 * response's, so the leader announces the epochs whenever they are not all the current one.
 *
 * <p>A base offset that disk damage has raised looks like a gap left by compaction. The next batch
 * contradicts it; for the last batch of a response, only the announced end offset does.
 *
 * @param epochs the leader epochs of the batches; empty if the follower knows them
 * @param endOffset no batch reaches this offset
 */
public record AnnouncedRange(List<EpochStart> epochs, long endOffset) {
  /** For a response without records, or from a leader that announces nothing. */
  public static final AnnouncedRange NONE = new AnnouncedRange(List.of(), Long.MAX_VALUE);

  /** On the leader: describes the range that was read. */
  static AnnouncedRange of(PartitionLeader leader, FollowerFetch fetch, LogRead read) {
    if (read.isEmpty()) {
      return NONE;
    }
    if (fetch.lastFetchedEpoch() == leader.leaderEpoch()) {
      return new AnnouncedRange(List.of(), read.nextOffset());
    }
    int firstEpoch = leader.log().epochForOffset(fetch.fetchOffset());
    return new AnnouncedRange(
        leader.log().epochStarts().stream()
            .filter(one -> one.epoch() >= firstEpoch && one.startOffset() < read.nextOffset())
            .toList(),
        read.nextOffset());
  }

  /** On the follower: whether all batches are consistent with the announced range. */
  boolean matches(ByteBuffer batches, FetchPosition requested) {
    int lowest =
        requested.lastFetchedEpoch() == requested.leaderEpoch() ? requested.leaderEpoch() : -1;
    int highest = requested.leaderEpoch();
    int next = 0;
    BatchHeader batch = new BatchHeader();
    for (int at = batches.position(); batches.limit() - at >= BatchHeader.SIZE; ) {
      long size = batch.wrap(batches, at).sizeInBytes();
      if (size < BatchHeader.SIZE || size > batches.limit() - at) {
        break; // the log does not append it either
      }
      while (next < epochs.size() && epochs.get(next).startOffset() <= batch.lastOffset()) {
        lowest = epochs.get(next++).epoch();
        highest = lowest;
      }
      if (batch.leaderEpoch() < lowest || batch.leaderEpoch() > highest) {
        return false;
      }
      if (batch.baseOffset() >= endOffset || batch.lastOffset() >= endOffset) {
        return false;
      }
      at += (int) size;
    }
    return true;
  }
}
