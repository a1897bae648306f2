package dev.tidemark.controller.broker;

import dev.tidemark.controller.decision.Decision;
import java.util.List;
import org.apache.kafka.common.errors.UnknownServerException;
import org.apache.kafka.common.metadata.ProducerIdsRecord;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.ProducerIdsBlock;

/** Allocates blocks of producer ids. No id is allocated twice in a cluster. */
public final class ProducerIdBlocks {
  private ProducerIdBlocks() {}

  public static Decision<ProducerIdsBlock> decide(
      MetadataImage image, int brokerId, long brokerEpoch) {
    HeartbeatDecision.checkBrokerEpoch(image, brokerId, brokerEpoch);
    long first = Math.max(0, image.producerIds().nextProducerId()); // -1 before the first block
    if (first > Long.MAX_VALUE - ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE) {
      throw new UnknownServerException("This cluster has run out of producer ids");
    }
    ProducerIdsBlock block =
        new ProducerIdsBlock(brokerId, first, ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE);
    ProducerIdsRecord record =
        new ProducerIdsRecord()
            .setBrokerId(brokerId)
            .setBrokerEpoch(brokerEpoch)
            .setNextProducerId(block.nextBlockFirstId());
    return new Decision<>(List.of(new ApiMessageAndVersion(record, (short) 0)), block);
  }
}
