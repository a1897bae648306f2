package dev.tidemark.controller.broker;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.election.ElectionContext;
import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.metadata.RejectedException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Decides UnregisterBroker: removes the registration and takes the broker's replicas out of the
 * ISR. If the broker is alive, its partitions get new leaders only after its lease has expired. A
 * live broker registers again by itself, except a standalone one, which registers only at startup.
 */
public final class BrokerRemoval {
  private BrokerRemoval() {}

  /** The result is the broker id. */
  public static Decision<Integer> decide(
      MetadataImage image, ElectionContext context, int brokerId) {
    BrokerRegistration broker = image.cluster().broker(brokerId);
    if (broker == null) {
      throw new RejectedException(
          Errors.BROKER_ID_NOT_REGISTERED, "Broker %d is not registered.".formatted(brokerId));
    }
    if (context.liveness().isLocal(brokerId)) {
      throw new RejectedException(
          Errors.INVALID_REQUEST,
          "Broker %d is a standalone node and cannot be unregistered; to retire it, stop it."
              .formatted(brokerId));
    }
    MetadataDraft draft = context.draft(image);
    return BrokerTransitions.unregister(draft, broker)
        ? draft.decision(brokerId)
        : Decision.first(draft.records(), later -> decide(later, context, brokerId));
  }
}
