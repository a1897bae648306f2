package dev.tidemark.tier.leader;

import dev.tidemark.env.ObjectStores;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.RandomIds;
import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.metadata.TierMarks;
import dev.tidemark.tier.Bucket;
import dev.tidemark.tier.BucketStatus;
import dev.tidemark.tier.ClusterStore;
import dev.tidemark.tier.Tiers;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Whether this cluster owns the bucket, as one data shard last found it. A cluster that does not
 * only reads. The first use takes a bucket that has no owner: it writes a pending token, commits
 * that, and confirms it. Any broker can finish what another has begun.
 */
final class Ownership {
  /** The owner writes its object every second pass, so this allows for two failures. */
  private static final int ACTIVE_PASSES = 6;

  /** The bucket at {@code location} was seen to name {@code token}. */
  record Proof(ObjectStores.Location location, String token) {
    int hash() {
      return token.hashCode();
    }

    /** Deletes listed objects, and throws if the listing may be of another bucket. Blocks. */
    void deleteAll(ClusterStore store, List<String> keys) throws IOException {

      OwnerObject owner = OwnerObject.read(store);
      if (owner == null || !owner.token().equals(token)) {
        throw new IOException("Nothing is deleted, since the bucket has another owner by now.");
      }
      for (String key : keys) {
        store.delete(key);
      }
    }
  }

  private final Shard shard;
  private final MetadataView view;
  private final Tiers tiers;
  private final BooleanSupplier isRestored;
  private final long activeMs;
  private final Runnable onProven;
  private @Nullable Proof proof;
  private BucketStatus.State state = BucketStatus.State.UNUSED;
  private String detail = "";
  private long sinceMs;
  private boolean isChecking;

  /** {@code shard} keeps the machine's time, which other clusters compare with theirs. */
  Ownership(
      Shard shard,
      MetadataView view,
      Tiers tiers,
      BooleanSupplier isRestored,
      long passMs,
      Runnable onProven) {
    this.shard = shard;
    this.view = view;
    this.tiers = tiers;
    this.isRestored = isRestored;
    this.activeMs = ACTIVE_PASSES * passMs;
    this.onProven = onProven;
    this.sinceMs = shard.clock().monotonicMs();
  }

  /** Null unless the cluster may upload and delete. */
  @Nullable Proof proof() {
    return proof != null
            && proof.token.equals(TierMarks.owner(view.image()).token())
            && proof.location.equals(tiers.bucket().location())
        ? proof
        : null;
  }

  /** The owner object for a token, as of now. */
  OwnerObject active(String token) {
    return new OwnerObject(token, shard.clock().wallMs() + activeMs);
  }

  /** Reads the owner object. With {@code refreshes}, the owner also shows that it is alive. */
  void check(boolean refreshes) {
    ObjectStores.Location location = tiers.bucket().location();
    if (location == null) {
      transitionTo(
          BucketStatus.State.NOT_CONFIGURED,
          "A topic is tiered, but %s is not set on this broker.".formatted(RemoteKeys.URL));
    } else if (!isChecking && !isRestored.getAsBoolean()) {
      String token = TierMarks.owner(view.image()).token();
      OwnerObject own = token.isEmpty() ? null : active(token);
      OwnerObject offer =
          own == null && !hasHistory()
              ? new OwnerObject(RandomIds.next(shard.randomness()).toString(), 0)
              : null;
      tiers
          .bucket()
          .run(
              Bucket.Lane.OWNER,
              store -> Optional.ofNullable(visit(store, own, offer, refreshes)),
              Reply.<Optional<OwnerObject>>of(
                      found ->
                          onRead(new Proof(location, token), offer != null, found.orElse(null)),
                      failure -> {})
                  .via(callback -> {
                    isChecking = false;
                    callback.run();
                  }));
      isChecking = true;
    }
  }

  boolean hasHistory() {
    return TierMarks.topics(view.image()).stream()
        .flatMap(topic -> TierMarks.of(view.image(), topic).values().stream())
        .anyMatch(mark -> !mark.isEmpty());
  }

  private @Nullable OwnerObject visit(
      ClusterStore store, @Nullable OwnerObject own, @Nullable OwnerObject offer, boolean refreshes)
      throws IOException {
    OwnerObject found = OwnerObject.read(store);
    if (found == null && offer != null) {
      store.putIfAbsent(OwnerObject.KEY, offer.content());
      return OwnerObject.read(store);
    }
    if (found != null && own != null && found.token().equals(own.token())) {
      if (found.isPending()) {
        store.list(OwnerObject.KEY, key -> false); // history that cannot be listed cannot be read
      }
      if (found.isPending()
          || (refreshes && own.activeUntilMs() - found.activeUntilMs() > activeMs / 4)) {
        store.put(OwnerObject.KEY, own.content());
      }
    }
    return found;
  }

  private void onRead(Proof expected, boolean mayTake, @Nullable OwnerObject found) {
    TierMarks.Owner owner = TierMarks.owner(view.image());
    if (!expected.token.equals(owner.token())) {
      check(false);
    } else if (found != null && found.token().equals(expected.token)) {
      boolean isNew = !expected.equals(proof);
      transitionTo(BucketStatus.State.OK, "");
      proof = expected;
      if (isNew) {
        onProven.run();
      }
    } else if (found != null && found.isPending() && mayTake) {
      var taken = new TierMarks.Owner(found.token(), owner.lastClaim(), owner.claimFailure());
      tiers.updates().setOwner(owner, taken, () -> {});
    } else {
      Probe.TIER_BUCKET_UNCLAIMED.reached();
      transitionTo(
          BucketStatus.State.UNCLAIMED,
          found == null
              ? "%s has no owner object for this cluster, so it may be the wrong bucket."
                  .formatted(expected.location.url())
              : "%s is owned by another cluster of the same id, such as the original of a restore."
                  .formatted(expected.location.url()));
    }
  }

  private void transitionTo(BucketStatus.State next, String cause) {
    if (next != BucketStatus.State.OK) {
      proof = null;
    }
    if (next != state) {
      sinceMs = shard.clock().monotonicMs();
    }
    state = next;
    detail = cause;
  }

  /** Nothing needs the bucket any more. */
  void onUnused() {
    transitionTo(BucketStatus.State.UNUSED, "");
  }

  BucketStatus status() {
    boolean isUnnamed = state == BucketStatus.State.NOT_CONFIGURED;
    BucketStatus trouble = isUnnamed ? null : tiers.bucket().trouble();
    TierMarks.Owner owner = TierMarks.owner(view.image());
    return new BucketStatus(
        trouble == null ? state : trouble.state(),
        trouble == null ? detail : trouble.detail(),
        trouble == null ? shard.clock().monotonicMs() - sinceMs : trouble.forMs(),
        owner.lastClaim(),
        owner.claimFailure());
  }
}
