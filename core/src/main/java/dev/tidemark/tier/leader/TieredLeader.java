package dev.tidemark.tier.leader;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.tier.Bucket;
import dev.tidemark.tier.ClientLog;
import dev.tidemark.tier.MarkUpdates;
import dev.tidemark.tier.RemoteObject;
import dev.tidemark.tier.RemoteStatus;
import java.io.IOException;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The work of one leader role for its tiered partition. Owned by the data shard. */
final class TieredLeader {
  private static final Logger LOG = LoggerFactory.getLogger(TieredLeader.class);

  private final LeaderContext context;
  private final PartitionLeader leader;
  private final PartitionLog log;
  private final TierRetention retention;
  private final Uploader uploader;
  private boolean isAdopting;
  private @Nullable String refusal;
  private @Nullable String claimLoss;

  TieredLeader(LeaderContext context, PartitionLeader leader) {
    this.context = context;
    this.leader = leader;
    this.log = leader.log();
    this.retention = new TierRetention(context, leader, this::step);
    this.uploader = new Uploader(context, leader, this::step);
  }

  boolean isFor(PartitionReplica role) {
    return leader.equals(role);
  }

  /** Does what is due. Runs in each pass, and again whenever a step has made progress. */
  void step() {
    if (leader.isStopped() || !log.config().isTiered()) {
      return;
    }
    TierMark mark = context.tiers().markOf(log.id());
    try {
      if (mark.isActive()) {
        retention.applyLocally(mark);
      }
      boolean isChanging = context.tiers().updates().isChanging(log.id()) || isAdopting;
      if (!mark.isActive()) {
        if (!isChanging && log.logStartOffset() < log.logEndOffset()) {
          change(current -> current.isActive() ? null : current.startingAt(log.logStartOffset()));
        }
        return;
      }
      Ownership.Proof proof = context.ownership().proof();
      boolean isReady =
          !isChanging && !retention.expire(mark) && proof != null && !adopt(mark, proof);
      uploader.step(mark, retention.isUploadDue(mark), isReady);
    } catch (IOException e) {
      log.status().failureLog().warn("Tiering", e);
    }
  }

  private void change(MarkUpdates.Change change) {
    context.tiers().updates().changeThen(leader, change, this::step);
  }

  /** Returns false if the mark is known to fit the bucket and the log. */
  private boolean adopt(TierMark mark, Ownership.Proof proof) {
    long localStart = log.logStartOffset();
    if (fits(mark, proof)) {
      refusal = null;
      return false;
    }
    int localEpoch = log.epochs().epochForOffset(localStart - 1);
    context
        .tiers()
        .bucket()
        .run(
            Bucket.Lane.INDEX,
            store ->
                Adoption.of(
                    log.id(), mark, RemoteObject.list(store, log.id()), localStart, localEpoch),
            Reply.<Adoption>of(adoption -> onListed(mark, proof, adoption), failure -> {})
                .via(callback -> {
                  isAdopting = false;
                  callback.run();
                }));
    isAdopting = true;
    return true;
  }

  private boolean fits(TierMark mark, Ownership.Proof proof) {
    return mark.isEmpty() ? mark.endOffset() >= log.logStartOffset() : mark.owner() == proof.hash();
  }

  private boolean isOutdated(TierMark mark) {
    Ownership.Proof proof = context.ownership().proof();
    return mark.isActive() && (proof == null || !fits(mark, proof));
  }

  private void onListed(TierMark base, Ownership.Proof proof, Adoption adoption) {
    TierMark adopted = adoption.mark();
    refusal = adopted == null ? adoption.note() : null;
    if (adopted == null) {
      return;
    }
    Probe.TIER_MARK_ADOPTED.reached();
    if (adoption.note() != null) {
      claimLoss = adoption.note();
      LOG.warn("[Partition {}] {}", log.id(), claimLoss);
    }
    change(current -> current.equals(base) ? adopted.ownedBy(proof.hash()) : null);
  }

  RemoteStatus status(ClientLog client) {
    TierMark mark = client.mark();
    long lagBytes = log.sizeInBytes();
    try {
      lagBytes = retention.lagBytes(mark);
    } catch (IOException e) {
      log.status().failureLog().warn("Tiering", e);
    }
    String problem =
        Stream.of(
                refusal,
                context.tiers().badObjects().of(log.id(), mark),
                uploader.problem(mark),
                gapIn(mark))
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(null);
    return new RemoteStatus(
        client.startOffset(),
        Math.max(client.startOffset(), mark.endOffset()),
        mark.summary().bytes(),
        lagBytes,
        uploader.overdueMs(),
        problem,
        claimLoss,
        refusal == null ? context.tiers().badObjects().endOffsetOf(log.id(), mark) : -1,
        isOutdated(mark));
  }

  private @Nullable String gapIn(TierMark mark) {
    return mark.isEmpty() || mark.endOffset() >= log.logStartOffset()
        ? null
        : "The offsets %d to %d of %s are neither local nor in its committed history."
            .formatted(mark.endOffset(), log.logStartOffset() - 1, log.id());
  }

  void abandon() {
    uploader.abandon();
  }
}
