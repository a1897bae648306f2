package dev.tidemark.sim.stage;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.TransactionRequests;
import dev.tidemark.sim.TransactionRequests.Call;
import java.util.List;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * A transactional producer for a {@link ReplicaStage}. It sends each request once, without waiting.
 */
public final class TransactionClient {
  private static final int TIMEOUT_MS = 60_000;

  private final ReplicaStage stage;
  private final TransactionRequests requests;
  private SimulatedCluster.@Nullable Sent unapplied;

  public TransactionClient(ReplicaStage stage, String transactionalId, boolean version2) {
    this.stage = stage;
    this.requests = new TransactionRequests(transactionalId, stage.topic(), version2);
  }

  /** Returns the request builder, updated with the producer id and epoch of the last response. */
  private TransactionRequests requests() {
    ApiMessage response = unapplied == null ? null : unapplied.response();
    if (response != null && TransactionRequests.errorOf(response) == Errors.NONE) {
      requests.onSuccess(response);
      unapplied = null;
    }
    return requests;
  }

  public short epoch() {
    return requests().epoch();
  }

  /** Sends InitProducerId. Each call after the first bumps the epoch. */
  public PendingCall init() {
    return sendToCoordinator(requests().init(TIMEOUT_MS));
  }

  /** Sends AddPartitionsToTxn, which only the old protocol needs. */
  public PendingCall addPartition() {
    return sendToCoordinator(requests().addPartition(0));
  }

  public PendingCall end(boolean commit) {
    return sendToCoordinator(requests().end(commit));
  }

  public Write write(int broker, short acks, SimpleRecord... records) {
    MemoryRecords batch = requests().batch(0, records);
    return new Write(batch, send(broker, requests.produce(0, acks, batch)));
  }

  private PendingCall sendToCoordinator(Call call) {
    unapplied = send(stage.coordinator(), call);
    return new PendingCall(unapplied, response -> TransactionRequests.errorOf(response).code());
  }

  private SimulatedCluster.Sent send(int broker, Call call) {
    return stage.client().send(broker, call.api(), call.version(), call.data());
  }

  /** The state that DescribeTransactions reports, or its error. */
  public static String state(ReplicaStage stage, String transactionalId) {
    var request =
        new DescribeTransactionsRequestData().setTransactionalIds(List.of(transactionalId));
    ApiMessage response =
        stage.client().call(stage.coordinator(), ApiKeys.DESCRIBE_TRANSACTIONS, 0, request);
    if (!(response instanceof DescribeTransactionsResponseData data)) {
      return "no answer";
    }
    var state = data.transactionStates().get(0);
    return state.errorCode() == Errors.NONE.code()
        ? state.transactionState()
        : Errors.forCode(state.errorCode()).name();
  }
}
