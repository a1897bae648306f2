package dev.tidemark.partition.request;

import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.tier.ClientLog;
import dev.tidemark.tier.HistoryException;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/** Reports the diverging epoch to a fetcher whose log differs from this one (KIP-595). */
final class Divergence {
  private Divergence() {}

  /**
   * Sets the diverging epoch if the fetcher's last epoch ended below its fetch offset. Returns true
   * if it did; such a response carries no records.
   *
   * @throws LogOffsetOutOfRangeException if that epoch is unknown here, or the offset is below the
   *     log start offset
   */
  static boolean fill(PartitionFetch request, ClientLog log, PartitionData data)
      throws LogOffsetOutOfRangeException, HistoryException {
    EpochEnd end = log.endOffsetForEpoch(request.lastFetchedEpoch());
    if (end.isUndefined() || request.fetchOffset() < log.startOffset()) {
      throw new LogOffsetOutOfRangeException(
          log.replica().log().id(),
          request.fetchOffset(),
          log.startOffset(),
          log.replica().log().logEndOffset());
    }
    boolean diverges =
        end.epoch() < request.lastFetchedEpoch()
            || end.endOffsetExclusive() < request.fetchOffset();
    if (diverges) {
      data.setDivergingEpoch(
              new EpochEndOffset().setEpoch(end.epoch()).setEndOffset(end.endOffsetExclusive()))
          .setLogStartOffset(log.startOffset())
          .setRecords(ReceivedRequest.NO_RECORDS);
    }
    return diverges;
  }
}
