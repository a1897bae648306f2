package dev.tidemark.sim.stage;

import dev.tidemark.sim.SimulatedCluster;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** A produced batch, and its outcome so far. */
public final class Write {
  private final MemoryRecords batch;
  private final SimulatedCluster.Sent sent;

  Write(MemoryRecords batch, SimulatedCluster.Sent sent) {
    this.batch = batch;
    this.sent = sent;
  }

  /** The batch, for a retry. */
  public MemoryRecords batch() {
    return batch;
  }

  /** Whether the write has neither completed nor failed. */
  public boolean isPending() {
    return sent.isPending();
  }

  /** Whether a response has arrived. A write can also end without one. */
  public boolean hasResponse() {
    return sent.response() != null;
  }

  public Errors error() {
    return Errors.forCode(partition().errorCode());
  }

  /** The offset of the first record. */
  public long offset() {
    return partition().baseOffset();
  }

  /** The time at which the broker appended the batch, or -1 unless the topic uses LogAppendTime. */
  public long appendTimeMs() {
    return partition().logAppendTimeMs();
  }

  private ProduceResponseData.PartitionProduceResponse partition() {
    ProduceResponseData data = (ProduceResponseData) sent.response();
    if (data == null) {
      throw new AssertionError("the write has no response");
    }
    return data.responses().iterator().next().partitionResponses().get(0);
  }
}
