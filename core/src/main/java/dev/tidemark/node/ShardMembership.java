package dev.tidemark.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.env.Shard;
import dev.tidemark.freshness.LeadershipProof;
import dev.tidemark.membership.ControllerChannel;
import dev.tidemark.membership.PlannedHandovers;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.shard.ShardCalls;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** Gives any data shard access to the broker's {@link Membership}, which is on shard 0. */
final class ShardMembership implements ControllerChannel, LeadershipProof {
  private final ShardCalls<Membership> membership;
  private final Shard shard;
  private final LeadershipProof proof;
  private final MetadataView view;
  private final PlannedHandovers handovers;

  /** Adds a listener to {@code view}. Call before the listener that applies roles is added. */
  ShardMembership(BrokerConfig config, Membership node, ShardCalls<?> shards, MetadataView view) {
    this.membership = shards.with(any -> node);
    this.shard = shards.shard(shards.here());
    this.proof = node.lifecycle().leadershipProof();
    this.view = view;
    this.handovers =
        new PlannedHandovers(
            config.nodeId(),
            view,
            shard.timers(),
            config.cluster().maxSessionTimeoutMs(),
            this::sendHeartbeatNow);
    view.addListener(handovers);
  }

  PlannedHandovers handovers() {
    return handovers;
  }

  /** The highest metadata offset that a heartbeat may acknowledge for this shard. */
  long appliedOffset() {
    return Math.min(view.image().offset(), handovers.maxAcknowledgedOffset());
  }

  void sendHeartbeatNow() {
    membership.run(0, node -> node.lifecycle().sendHeartbeatNow());
  }

  @Override
  public void send(
      ApiKeys api, ApiMessage request, long timeoutMs, PeerConnection.ResponseHandler callback) {
    PeerConnection.ResponseHandler onCaller =
        membership.here() == 0 ? callback : new OnShard(shard, callback);
    membership.run(0, node -> node.controller().requests().send(api, request, timeoutMs, onCaller));
  }

  private record OnShard(Shard shard, PeerConnection.ResponseHandler callback)
      implements PeerConnection.ResponseHandler {
    @Override
    public void onResponse(ApiMessage response) {
      shard.execute(() -> callback.onResponse(response));
    }

    @Override
    public void onFailed(PeerConnection.Failure failure) {
      shard.execute(() -> callback.onFailed(failure));
    }
  }

  @Override
  public boolean needsRound(boolean requested) {
    return proof.needsRound(requested);
  }

  /**
   * Runs the confirmation round on shard 0. Any metadata that shard 0 applies during the round
   * reaches this shard before {@code done} runs.
   */
  @Override
  public void startRound(Object owner, Consumer<Boolean> done) {
    membership.call(
        0, (node, result) -> proof.startRound(owner, result), done, ShardCalls::rethrow);
  }
}
