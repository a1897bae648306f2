package dev.tidemark.freshness;

import dev.tidemark.replica.PartitionLeader;

/**
 * The read gate of a mirror's leader. Freshness refers to the source, so the read points are the
 * source's high watermarks. Each also needs this broker's proof of leadership, since a successor
 * may have been promoted. A consumer's rights do not allow a confirmation round at the source, so
 * the source's topic decides whether there is one.
 */
final class MirrorGate extends LeaderGate {
  private final PartitionLeader leader;
  private boolean isReplicated;

  MirrorGate(ReadGates gates, PartitionLeader leader) {
    super(gates, leader);
    this.leader = leader;
  }

  @Override
  void update() {
    isReplicated = isReplicated || leader.isHighWatermarkReplicated();
    if (isReplicated) {
      points(false).reach(leader.highWatermark());
      points(true).reach(leader.highWatermark());
    }
  }

  @Override
  void request(boolean round) {
    Moment requested = gates.now();
    gates.sources.request(leader, round, highWatermark -> confirm(round, requested, highWatermark));
    points(round).onRequested(requested);
  }

  private void confirm(boolean round, Moment requested, long highWatermark) {
    if (highWatermark < 0) {
      onPoint(round, requested, -1);
    } else if (!round) {
      gates.proofs.prove(
          leader, isProven -> onPoint(false, requested, isProven ? highWatermark : -1));
    } else {
      gates.leadership.startRound(
          this,
          confirmed ->
              onPoint(true, requested, confirmed && leadsInMetadata() ? highWatermark : -1));
    }
  }

  private void onPoint(boolean round, Moment requested, long highWatermark) {
    if (highWatermark < 0) {
      points(round).onRequestFailed();
    } else {
      points(round).add(requested, highWatermark);
      update();
      wakeReads();
    }
  }
}
