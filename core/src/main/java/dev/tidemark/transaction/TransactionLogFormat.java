package dev.tidemark.transaction;

import dev.tidemark.protocol.field.PrivateField;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.coordinator.transaction.TransactionLog;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.coordinator.transaction.generated.CoordinatorRecordType;
import org.apache.kafka.coordinator.transaction.generated.TransactionLogKey;
import org.apache.kafka.coordinator.transaction.generated.TransactionLogValue;
import org.apache.kafka.coordinator.transaction.generated.TransactionLogValue.PartitionsSchema;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes Kafka's records of {@code __transaction_state}. Tidemark adds one tagged
 * field, which Kafka's tools skip: the producer's previous epoch. Without it, a new coordinator
 * would fence a producer that retries InitProducerId.
 */
final class TransactionLogFormat {
  private static final short VERSION_2 = 2;

  private TransactionLogFormat() {}

  /**
   * Encodes a batch of one record. {@code flexible} is true if {@code transaction.version} is at
   * least 1.
   */
  static ByteBuffer batch(String id, TransactionRecord record, boolean flexible, long nowMs) {
    byte[] value = encode(record, flexible || record.bumpsEpoch());
    return batchOf(new SimpleRecord(nowMs, TransactionLog.keyToBytes(id), value));
  }

  static ByteBuffer tombstones(List<String> ids, long nowMs) {
    return batchOf(
        ids.stream()
            .map(id -> new SimpleRecord(nowMs, TransactionLog.keyToBytes(id), null))
            .toArray(SimpleRecord[]::new));
  }

  private static ByteBuffer batchOf(SimpleRecord... records) {
    return MemoryRecords.withRecords(Compression.NONE, records).buffer();
  }

  private static byte[] encode(TransactionRecord record, boolean flexible) {
    ProducerIdentity producer = record.producer();
    List<PartitionsSchema> topics = new ArrayList<>();
    TopicPartitions.byTopic(record.partitions())
        .forEach((topic, indexes) ->
            topics.add(new PartitionsSchema().setTopic(topic).setPartitionIds(indexes)));
    TransactionLogValue value =
        new TransactionLogValue()
            .setProducerId(producer.id())
            .setProducerEpoch(producer.epoch())
            .setTransactionTimeoutMs(record.timeoutMs())
            .setTransactionStatus(record.state().id())
            .setTransactionPartitions(record.state() == TransactionState.EMPTY ? null : topics)
            .setTransactionStartTimestampMs(record.startMs())
            .setTransactionLastUpdateTimestampMs(record.updateMs());
    if (flexible) {
      value
          .setPreviousProducerId(producer.previousId())
          .setNextProducerId(producer.nextId())
          .setClientTransactionVersion(record.bumpsEpoch() ? VERSION_2 : 0);
      if (producer.lastEpoch() != ProducerIdentity.NONE) {
        PrivateField.LAST_PRODUCER_EPOCH.putLong(value, producer.lastEpoch());
      }
    }
    return MessageUtil.toVersionPrefixedBytes((short) (flexible ? 1 : 0), value);
  }

  /**
   * Passes each record in the complete batches to {@code replay}, with null for a tombstone.
   * Records with other key types are skipped, as in Kafka.
   */
  static void read(ByteBuffer batches, BiConsumer<String, @Nullable TransactionRecord> replay) {
    for (MutableRecordBatch batch : MemoryRecords.readableRecords(batches).batches()) {
      batch.ensureValid();
      if (batch.isControlBatch()) {
        continue;
      }
      for (Record record : batch) {
        ByteBuffer key = record.key();
        if (key != null && key.getShort() == CoordinatorRecordType.TRANSACTION_LOG.id()) {
          String id =
              new TransactionLogKey(new ByteBufferAccessor(key), (short) 0).transactionalId();
          replay.accept(id, record.hasValue() ? decode(record.value()) : null);
        }
      }
    }
  }

  private static TransactionRecord decode(ByteBuffer bytes) {
    short version = bytes.getShort();
    if (version < 0 || version > TransactionLogValue.HIGHEST_SUPPORTED_VERSION) {
      throw new IllegalArgumentException("A transaction record has the unknown version " + version);
    }
    TransactionLogValue value = new TransactionLogValue(new ByteBufferAccessor(bytes), version);
    List<PartitionsSchema> topics = value.transactionPartitions();
    return new TransactionRecord(
        new ProducerIdentity(
            value.producerId(),
            value.producerEpoch(),
            (short) PrivateField.LAST_PRODUCER_EPOCH.longIn(value, ProducerIdentity.NONE),
            value.previousProducerId(),
            value.nextProducerId()),
        TransactionState.fromId(value.transactionStatus()),
        topics == null || topics.isEmpty()
            ? List.of()
            : TransactionRecord.sorted(
                topics.stream()
                    .flatMap(one -> TopicPartitions.of(one.topic(), one.partitionIds()))),
        value.transactionTimeoutMs(),
        value.transactionStartTimestampMs(),
        value.transactionLastUpdateTimestampMs(),
        value.clientTransactionVersion() >= VERSION_2);
  }
}
