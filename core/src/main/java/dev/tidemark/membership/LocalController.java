package dev.tidemark.membership;

import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.env.Reply;
import dev.tidemark.protocol.PeerConnection;
import java.util.function.Function;
import org.apache.kafka.common.message.AllocateProducerIdsRequestData;
import org.apache.kafka.common.message.AllocateProducerIdsResponseData;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.message.AssignReplicasToDirsRequestData;
import org.apache.kafka.common.message.AssignReplicasToDirsResponseData;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.BrokerRegistrationResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.common.ProducerIdsBlock;

/**
 * Passes the broker's requests to the controller in the same process, without a socket. Owned by
 * the data shard.
 */
final class LocalController {
  private final ControllerCalls calls;

  LocalController(ControllerCalls calls) {
    this.calls = calls;
  }

  /** Also receives the exception behind an error response, which carries only a code. */
  interface RejectionListener extends PeerConnection.ResponseHandler {
    /** Called just before the response. */
    void onRejected(Throwable cause);
  }

  /** Exactly one method of {@code callback} is called, after this call returns. */
  void call(ApiKeys api, ApiMessage request, PeerConnection.ResponseHandler callback) {
    switch (api) {
      case BROKER_REGISTRATION -> {
        BrokerRegistrationRequestData data = (BrokerRegistrationRequestData) request;
        calls.call(
            (controller, reply) -> controller.registerBroker(data, reply),
            new ResponseAdapter<Long>(
                api,
                callback,
                epoch -> new BrokerRegistrationResponseData().setBrokerEpoch(epoch)));
      }
      case BROKER_HEARTBEAT -> {
        BrokerHeartbeatRequestData data = (BrokerHeartbeatRequestData) request;
        calls.call(
            (controller, reply) -> controller.heartbeat(data, reply),
            new ResponseAdapter<BrokerHeartbeatResponseData>(api, callback, response -> response));
      }
      case ALTER_PARTITION -> {
        AlterPartitionRequestData data = (AlterPartitionRequestData) request;
        calls.call(
            (controller, reply) -> controller.alterPartition(data, reply),
            new ResponseAdapter<AlterPartitionResponseData>(api, callback, response -> response));
      }
      case ASSIGN_REPLICAS_TO_DIRS -> {
        AssignReplicasToDirsRequestData data = (AssignReplicasToDirsRequestData) request;
        calls.call(
            (controller, reply) -> controller.assignReplicasToDirs(data, reply),
            new ResponseAdapter<AssignReplicasToDirsResponseData>(
                api, callback, response -> response));
      }
      case ALLOCATE_PRODUCER_IDS -> {
        AllocateProducerIdsRequestData data = (AllocateProducerIdsRequestData) request;
        calls.call(
            (controller, reply) ->
                controller.allocateProducerIds(data.brokerId(), data.brokerEpoch(), reply),
            new ResponseAdapter<>(api, callback, LocalController::response));
      }
      default -> throw new IllegalArgumentException("The local controller does not handle " + api);
    }
  }

  private static ApiMessage response(ProducerIdsBlock block) {
    return new AllocateProducerIdsResponseData()
        .setProducerIdStart(block.firstProducerId())
        .setProducerIdLen(block.size());
  }

  private static ApiMessage errorResponse(ApiKeys api, Errors error) {
    return switch (api) {
      case BROKER_REGISTRATION -> new BrokerRegistrationResponseData().setErrorCode(error.code());
      case BROKER_HEARTBEAT -> new BrokerHeartbeatResponseData().setErrorCode(error.code());
      case ALTER_PARTITION -> new AlterPartitionResponseData().setErrorCode(error.code());
      case ASSIGN_REPLICAS_TO_DIRS ->
          new AssignReplicasToDirsResponseData().setErrorCode(error.code());
      case ALLOCATE_PRODUCER_IDS ->
          new AllocateProducerIdsResponseData().setErrorCode(error.code());
      default -> throw new IllegalArgumentException(String.valueOf(api));
    };
  }

  /** Turns the controller's reply into the response another process would get. */
  private record ResponseAdapter<T>(
      ApiKeys api, PeerConnection.ResponseHandler callback, Function<T, ApiMessage> response)
      implements Reply<T> {
    @Override
    public void succeed(T result) {
      callback.onResponse(response.apply(result));
    }

    @Override
    public void fail(Throwable cause) {
      if (callback instanceof RejectionListener listener) {
        listener.onRejected(cause);
      }
      callback.onResponse(errorResponse(api, Errors.forException(cause)));
    }
  }
}
