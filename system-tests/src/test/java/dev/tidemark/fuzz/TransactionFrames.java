package dev.tidemark.fuzz;

import static dev.tidemark.fuzz.FrameCorpus.frame;

import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** One transaction with every transaction API, as frames to mutate. */
final class TransactionFrames {
  private static final String TOPIC = "fuzz-b";
  private static final String GROUP = "fuzz-transactions";

  private TransactionFrames() {}

  static List<byte[]> of(String id, long producerId, short epoch, boolean version2) {
    var add =
        new AddPartitionsToTxnRequestData()
            .setV3AndBelowTransactionalId(id)
            .setV3AndBelowProducerId(producerId)
            .setV3AndBelowProducerEpoch(epoch);
    add.v3AndBelowTopics()
        .add(new AddPartitionsToTxnTopic().setName(TOPIC).setPartitions(List.of(0)));
    var produce =
        new ProduceRequestData().setTransactionalId(id).setAcks((short) -1).setTimeoutMs(1000);
    MemoryRecords records =
        MemoryRecords.withTransactionalRecords(
            Compression.NONE,
            Math.max(0, producerId),
            (short) Math.max(0, epoch),
            0,
            new SimpleRecord(new byte[10]));
    produce
        .topicData()
        .add(
            new TopicProduceData()
                .setName(TOPIC)
                .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
    var offsets =
        new TxnOffsetCommitRequestData()
            .setTransactionalId(id)
            .setProducerId(producerId)
            .setProducerEpoch(epoch)
            .setGroupId(GROUP);
    offsets
        .topics()
        .add(
            new TxnOffsetCommitRequestTopic()
                .setName(TOPIC)
                .setPartitions(List.of(new TxnOffsetCommitRequestPartition())));
    var marker =
        new WritableTxnMarker()
            .setProducerId(producerId)
            .setProducerEpoch(epoch)
            .setTopics(
                List.of(
                    new WritableTxnMarkerTopic().setName(TOPIC).setPartitionIndexes(List.of(0))));
    return List.of(
        frame(ApiKeys.ADD_PARTITIONS_TO_TXN, (short) 3, add),
        frame(ApiKeys.PRODUCE, (short) (version2 ? 12 : 11), produce),
        frame(
            ApiKeys.ADD_OFFSETS_TO_TXN,
            (short) 4,
            new AddOffsetsToTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setGroupId(GROUP)),
        frame(ApiKeys.TXN_OFFSET_COMMIT, (short) (version2 ? 5 : 4), offsets),
        frame(
            ApiKeys.DESCRIBE_TRANSACTIONS,
            (short) 0,
            new DescribeTransactionsRequestData().setTransactionalIds(List.of(id))),
        frame(
            ApiKeys.LIST_TRANSACTIONS,
            (short) 2,
            new ListTransactionsRequestData().setTransactionalIdPattern("(talk-){1}[0-9]+")),
        frame(
            ApiKeys.END_TXN,
            (short) (version2 ? 5 : 4),
            new EndTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setCommitted(true)),
        frame(
            ApiKeys.WRITE_TXN_MARKERS,
            (short) 2,
            new WriteTxnMarkersRequestData().setMarkers(List.of(marker))));
  }
}
