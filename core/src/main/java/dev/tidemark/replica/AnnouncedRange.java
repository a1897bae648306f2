package dev.tidemark.replica;

import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.log.manifest.Arrival;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.replica.isr.FollowerFetch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The leader's description of the batches in a Fetch response. It lets the follower check the two
 * header fields that the CRC does not cover: the leader epoch and the base offset.
 *
 * <p>A response holds file slices, which are read only as the follower receives them. If the leader
 * is deposed and truncates its log meanwhile, the slices may contain the new leader's batches, with
 * valid checksums (KAFKA-18723). Appending such a batch would hide that the logs diverge below it.
 * Comparing its epoch with the response's leader epoch is not enough, since it need not be higher.
 * The leader therefore announces the batches' epochs unless they all have the current epoch.
 *
 * <p>A base offset that is too high because of disk damage looks like a gap left by compaction. The
 * next batch normally reveals the damage; for the last batch of a response, only the announced end
 * offset can.
 *
 * @param epochs the leader epochs of the batches; empty if the follower knows them
 * @param endOffset all batches end below this offset
 * @param arrivals when they arrived; empty if that was just now
 */
public record AnnouncedRange(List<EpochStart> epochs, long endOffset, List<Arrival> arrivals) {
  /** For a response without records, or from a leader that announces nothing. */
  public static final AnnouncedRange NONE =
      new AnnouncedRange(List.of(), Long.MAX_VALUE, List.of());

  /** On the leader: describes the range that was read. */
  static AnnouncedRange of(PartitionLeader leader, FollowerFetch fetch, LogRead read)
      throws IOException {
    if (read.isEmpty()) {
      return NONE;
    }
    List<Arrival> arrivals = leader.log().arrivals().toAnnounce(read);
    if (fetch.lastFetchedEpoch() == leader.leaderEpoch()) {
      return new AnnouncedRange(List.of(), read.nextOffset(), arrivals);
    }
    int firstEpoch = leader.log().epochs().epochForOffset(fetch.fetchOffset());
    return new AnnouncedRange(
        leader.log().epochs().epochStarts().stream()
            .filter(one -> one.epoch() >= firstEpoch && one.startOffset() < read.nextOffset())
            .toList(),
        read.nextOffset(),
        arrivals);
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
        break; // an incomplete batch, which the log ignores too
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
