package dev.tidemark.replica;

import dev.tidemark.log.EpochStart;
import dev.tidemark.log.LogRead;
import dev.tidemark.protocol.BatchHeader;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The leader epochs that the batches of a Fetch response must have.
 *
 * <p>A response holds file slices, which are read only as the follower takes them. If the leader
 * was deposed and has truncated meanwhile, they hold its successor's batches, with valid checksums
 * (KAFKA-18723). Appending one would hide the divergence below it. Its epoch need not be above the
 * response's, so the leader announces the epochs whenever they are not all the current one.
 */
final class AnnouncedEpochs {
  private AnnouncedEpochs() {}

  /** On the leader: the epochs of the range that was read; none if the follower knows them. */
  static List<EpochStart> of(PartitionLeader leader, FollowerFetch fetch, @Nullable LogRead read) {
    if (read == null || read.slice() == null || fetch.lastFetchedEpoch() == leader.leaderEpoch()) {
      return List.of();
    }
    int firstEpoch = leader.log().epochForOffset(fetch.fetchOffset());
    return leader.log().epochStarts().stream()
        .filter(one -> one.epoch() >= firstEpoch && one.startOffset() < read.nextOffset())
        .toList();
  }

  /** On the follower: whether all batches can be those that the leader has read. */
  static boolean match(ByteBuffer batches, FetchPosition asked, List<EpochStart> announced) {
    int lowest = asked.lastFetchedEpoch() == asked.leaderEpoch() ? asked.leaderEpoch() : -1;
    int highest = asked.leaderEpoch();
    int next = 0;
    BatchHeader batch = new BatchHeader();
    for (int at = batches.position(); batches.limit() - at >= BatchHeader.SIZE; ) {
      long size = batch.wrap(batches, at).sizeInBytes();
      if (size < BatchHeader.SIZE || size > batches.limit() - at) {
        break; // the log does not append it either
      }
      while (next < announced.size() && announced.get(next).startOffset() <= batch.lastOffset()) {
        lowest = announced.get(next++).epoch();
        highest = lowest;
      }
      if (batch.leaderEpoch() < lowest || batch.leaderEpoch() > highest) {
        return false;
      }
      at += (int) size;
    }
    return true;
  }
}
