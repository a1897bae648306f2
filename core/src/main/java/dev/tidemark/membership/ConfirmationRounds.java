package dev.tidemark.membership;

import dev.tidemark.freshness.LeadershipProof;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.protocol.field.PrivateField;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * Proves without clocks that this broker's metadata is current. The controller responds to a
 * heartbeat only after a majority has committed a later record, and includes that record's offset.
 * A broker that has applied that offset has seen every election from before it sent the heartbeat.
 */
public final class ConfirmationRounds implements LeadershipProof, MetadataListener {
  /** The most rounds that wait for metadata; beyond this the oldest fails. */
  private static final int MAX_UNAPPLIED = 64;

  private record Round(long metadataOffset, List<Consumer<Boolean>> callbacks) {}

  private final MetadataView view;
  private final LeaderLease lease;

  private final boolean standalone;
  private final Runnable sendHeartbeat;
  private final Map<Object, Consumer<Boolean>> queued = new LinkedHashMap<>();
  private final ArrayDeque<Round> unapplied = new ArrayDeque<>();
  private List<Consumer<Boolean>> inFlight = List.of();

  ConfirmationRounds(
      MetadataView view, LeaderLease lease, boolean standalone, Runnable sendHeartbeat) {
    this.view = view;
    this.lease = lease;

    this.standalone = standalone;
    this.sendHeartbeat = sendHeartbeat;
  }

  @Override
  public boolean needsRound(boolean requested) {
    return !standalone && (requested || !lease.isEnabled());
  }

  @Override
  public void startRound(Object owner, Consumer<Boolean> done) {
    boolean first = queued.isEmpty();
    queued.put(owner, done);
    if (first) {
      sendHeartbeat.run();
    }
  }

  /**
   * Adds the queued callbacks to this heartbeat's round. Later ones wait for the next heartbeat.
   */
  BrokerHeartbeatRequestData onSending(BrokerHeartbeatRequestData request) {
    if (!queued.isEmpty()) {
      inFlight = List.copyOf(queued.values());
      queued.clear();
      PrivateField.CONFIRMATION.putLong(request, 1);
    }
    return request;
  }

  /** Completes the heartbeat in flight; {@code response} is null if it failed. */
  void onResponse(@Nullable BrokerHeartbeatResponseData response) {
    Round round =
        new Round(response == null ? -1 : PrivateField.CONFIRMATION.longIn(response, -1), inFlight);
    inFlight = List.of();
    if (round.metadataOffset() < 0) {
      complete(round, false);
      return;
    }
    unapplied.add(round);
    if (unapplied.size() > MAX_UNAPPLIED) {
      complete(unapplied.remove(), false);
    }
    completeApplied();
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    completeApplied();
  }

  private void completeApplied() {
    while (!unapplied.isEmpty() && unapplied.element().metadataOffset() <= view.image().offset()) {
      complete(unapplied.remove(), true);
    }
  }

  private static void complete(Round round, boolean confirmed) {
    round.callbacks().forEach(callback -> callback.accept(confirmed));
  }
}
