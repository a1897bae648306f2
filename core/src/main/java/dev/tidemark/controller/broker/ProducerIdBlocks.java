package dev.tidemark.controller.broker;

import static org.apache.kafka.server.common.ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Randomness;
import java.util.List;
import org.apache.kafka.common.errors.UnknownServerException;
import org.apache.kafka.common.metadata.ProducerIdsRecord;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.ProducerIdsBlock;

/**
 * Allocates blocks of producer ids. A leader would take the batches of two producers with one id
 * for each other's retries, and acknowledge them without storing them.
 *
 * <p>The counter in the metadata keeps ids apart as long as that metadata lasts. But producers
 * outlive it: a restore takes it back, a new cluster starts without it, and a snapshot of the
 * volumes leaves no sign of either. So each millisecond of the wall clock has a block, and the
 * counter skips the blocks of the past, which a lost history may have issued. The cluster id shifts
 * that scale, since clusters that run at the same time take over each other's producers.
 *
 * <p>A counter that is ahead of the clock at a process's first allocation shows that the clock is
 * or was wrong, and so proves nothing. The counter then skips a random number of blocks. Doing that
 * only once per process keeps ids below 2^53, where a double holds them exactly.
 *
 * <p>Owned by the control shard.
 */
public final class ProducerIdBlocks {
  /** The clock counts until the year 2213, from when its ids could reach 2^53. */
  private static final long MAX_WALL_MS = 7L << 40;

  private static final int CLUSTER_SHIFT_BITS = 40;
  private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

  /** A clock that is right catches up with this many blocks within five hours. */
  private static final int MAX_SKIPPED_BLOCKS = 1 << 24;

  private static final long UNDECIDED = -1;

  private final long clusterShiftMs;
  private final Clock clock;
  private final Randomness randomness;

  /** Applies to every block, since the decision on the first one may not commit. */
  private long lowestId = UNDECIDED;

  public ProducerIdBlocks(String clusterId, Clock clock, Randomness randomness) {
    this.clusterShiftMs =
        (clusterId.hashCode() * GOLDEN_RATIO) >>> (Long.SIZE - CLUSTER_SHIFT_BITS);
    this.clock = clock;
    this.randomness = randomness;
  }

  public Decision<ProducerIdsBlock> decide(MetadataImage image, int brokerId, long brokerEpoch) {
    HeartbeatDecision.checkBrokerEpoch(image, brokerId, brokerEpoch);
    long first = firstId(image.producerIds().nextProducerId());
    if (first > Long.MAX_VALUE - PRODUCER_ID_BLOCK_SIZE) {
      throw new UnknownServerException("This cluster has run out of producer ids");
    }
    ProducerIdsBlock block = new ProducerIdsBlock(brokerId, first, PRODUCER_ID_BLOCK_SIZE);
    ProducerIdsRecord record =
        new ProducerIdsRecord()
            .setBrokerId(brokerId)
            .setBrokerEpoch(brokerEpoch)
            .setNextProducerId(block.nextBlockFirstId());
    return new Decision<>(List.of(new ApiMessageAndVersion(record, (short) 0)), block);
  }

  /** The start of the next block. The stored {@code counter} is -1 before the first one. */
  long firstId(long counter) {
    long wallMs = clock.wallMs();
    boolean isClockUsable = wallMs > 0 && wallMs < MAX_WALL_MS;
    long byClock = (clusterShiftMs + (isClockUsable ? wallMs : 0)) * PRODUCER_ID_BLOCK_SIZE;
    long first = Math.max(counter, byClock);
    if (lowestId == UNDECIDED) {
      long skipped =
          isClockUsable && counter <= byClock ? 0 : 1 + randomness.nextInt(MAX_SKIPPED_BLOCKS);
      lowestId = first + skipped * PRODUCER_ID_BLOCK_SIZE;
    }
    return Math.max(first, lowestId);
  }
}
