package dev.tidemark.sim.check;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;

/**
 * The producer ids that clients have received. Only a transactional id may get one again, in
 * another epoch.
 */
public final class IssuedProducerIds {
  /** A double, as in JavaScript, holds every integer below this. */
  private static final long END_OF_EXACT_IDS = 1L << 53;

  private final Map<Long, Optional<String>> owners = new HashMap<>();
  private final Set<String> epochs = new HashSet<>();
  private final Violations violations;

  public IssuedProducerIds(Violations violations) {
    this.violations = violations;
  }

  public void onResponse(InitProducerIdRequestData request, InitProducerIdResponseData response) {
    if (response.errorCode() != 0) {
      return;
    }
    long id = response.producerId();
    Optional<String> owner = Optional.ofNullable(request.transactionalId());
    boolean isRepeated = owners.containsKey(id);
    if (isRepeated && (owner.isEmpty() || !owner.equals(owners.get(id)))) {
      violations.add(Invariant.UNIQUE_PRODUCER_IDS, "producer id %d is issued twice".formatted(id));
    }
    if (id < 0 || id >= END_OF_EXACT_IDS) {
      violations.add(Invariant.UNIQUE_PRODUCER_IDS, "producer id %d is out of range".formatted(id));
    }
    owners.put(id, owner);
  }

  /** Like {@link #onResponse}, for a request that is known to be no retry. */
  public void onNewProducer(
      InitProducerIdRequestData request, InitProducerIdResponseData response) {
    onResponse(request, response);
    String pair =
        "producer id %d with epoch %d".formatted(response.producerId(), response.producerEpoch());
    if (!epochs.add(pair)) {
      violations.add(Invariant.UNIQUE_PRODUCER_IDS, pair + " is issued twice");
    }
  }
}
