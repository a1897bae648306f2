package dev.tidemark.tier.leader;

import dev.tidemark.config.RemoteConfigs;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.metadata.TierMarks;
import dev.tidemark.tier.Bucket;
import dev.tidemark.tier.ClusterStore;
import dev.tidemark.tier.RemoteObject;
import dev.tidemark.tier.Tiers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The work on the bucket that belongs to no partition: claims, and the objects of deleted topics.
 * It runs on shard 0 of the lowest live broker. Two that run at once only repeat each other's work.
 */
final class Steward {
  private static final Logger LOG = LoggerFactory.getLogger(Steward.class);
  private static final int MAX_DELETIONS = 200;

  private final LeaderContext context;
  private final MetadataView view;
  private final Clock clock;
  private final Tiers tiers;
  private final Map<Uuid, Long> deletedAtMs = new TreeMap<>();
  private boolean isClaiming;
  private boolean isSweeping;

  /** {@code clock} keeps the machine's time. */
  Steward(LeaderContext context, MetadataView view, Clock clock) {
    this.context = context;
    this.view = view;
    this.clock = clock;
    this.tiers = context.tiers();
  }

  boolean isOnDuty() {
    return view.image().cluster().brokers().values().stream()
        .noneMatch(broker -> !broker.fenced() && broker.id() < context.config().nodeId());
  }

  static boolean hasOpenClaim(MetadataImage image) {
    String claim = RemoteKeys.claim(image);
    return !claim.isEmpty()
        && !claim.equals(TierMarks.owner(image).lastClaim())
        && ClusterFeatures.hasUpgradedFormat(image);
  }

  /** Every broker times the deletions, so that a change of duty does not restart the wait. */
  void step() {
    SortedSet<Uuid> deleted = TierMarks.topics(view.image());
    deleted.removeIf(id -> view.image().topics().getTopic(id) != null);
    deletedAtMs.keySet().retainAll(deleted);
    deleted.forEach(id -> deletedAtMs.putIfAbsent(id, context.nowMs()));
    if (isOnDuty()) {
      claimIfAsked();
      sweepNext();
    }
  }

  /**
   * A request gets one attempt. If it stayed open, a rehearsal would take the bucket as soon as the
   * original paused for a few minutes.
   */
  private void claimIfAsked() {
    if (isClaiming || !hasOpenClaim(view.image())) {
      return;
    }
    String token = RemoteKeys.claim(view.image());
    TierMarks.Owner before = TierMarks.owner(view.image());
    OwnerObject own = context.ownership().active(token);
    long nowMs = clock.wallMs();
    boolean hasHistory = context.ownership().hasHistory();
    tiers
        .bucket()
        .run(
            Bucket.Lane.OWNER,
            store -> claim(store, before.token(), own, hasHistory, nowMs),
            Reply.of(
                outcome -> onClaimed(before, token, outcome),
                failure ->
                    onClaimed(
                        before, token, new Outcome(before.token(), "" + failure.getMessage()))));
    isClaiming = true;
  }

  private record Outcome(String token, String failure) {}

  private static Outcome claim(
      ClusterStore store, String held, OwnerObject own, boolean hasHistory, long nowMs)
      throws IOException {
    OwnerObject found = OwnerObject.read(store);
    if (found != null && found.token().equals(held)) {
      return new Outcome(held, ""); // a new token would make leaders skip missing objects
    }
    if (found != null && !found.token().equals(own.token()) && found.activeUntilMs() > nowMs) {
      return new Outcome(
          held,
          "Another cluster still uses the bucket. Stop it, and claim again in %d s."
              .formatted((found.activeUntilMs() - nowMs) / 1_000 + 1));
    }
    List<String> other = new ArrayList<>();
    store.list("", key -> key.equals(OwnerObject.KEY) || !other.add(key));
    if (hasHistory && other.isEmpty()) {
      // The leaders would give up their whole history.
      return new Outcome(
          held,
          "%s has none of this cluster's history, so it may be the wrong bucket. If the history is lost, delete its records first."
              .formatted(store.url()));
    }
    // Nobody else has deleted from a bucket that only lacks its owner object, so the token stays.
    String token = found == null && !held.isEmpty() ? held : own.token();
    store.put(OwnerObject.KEY, new OwnerObject(token, own.activeUntilMs()).content());
    return new Outcome(token, "");
  }

  private void onClaimed(TierMarks.Owner before, String claim, Outcome outcome) {
    LOG.info(
        "The claim of the bucket has {}",
        outcome.failure.isEmpty() ? "succeeded" : "failed: " + outcome.failure);
    isClaiming = false;
    var after = new TierMarks.Owner(outcome.token, claim, outcome.failure);
    tiers.updates().setOwner(before, after, () -> isClaiming = false);
    isClaiming = true;
  }

  private void sweepNext() {
    Ownership.Proof proof = context.ownership().proof();
    long delayMs = context.config().get(RemoteConfigs.DELETE_DELAY_MS);
    Uuid topic =
        deletedAtMs.entrySet().stream()
            .filter(entry -> context.nowMs() - entry.getValue() >= delayMs)
            .map(Map.Entry::getKey)
            .findFirst()
            .orElse(null);
    if (topic != null && proof != null && !isSweeping) {
      tiers
          .bucket()
          .run(
              Bucket.Lane.DELETE,
              store -> sweep(store, proof, topic),
              Reply.of(isEmpty -> onSwept(topic, isEmpty), failure -> isSweeping = false));
      isSweeping = true;
    }
  }

  private static boolean sweep(ClusterStore store, Ownership.Proof proof, Uuid topic)
      throws IOException {
    List<String> keys = new ArrayList<>();
    store.list(RemoteObject.prefixOf(topic), key -> keys.add(key) && keys.size() < MAX_DELETIONS);
    proof.deleteAll(store, keys);
    return keys.isEmpty();
  }

  private void onSwept(Uuid topic, boolean isEmpty) {
    isSweeping = false;
    if (isEmpty) {
      Probe.TIER_TOPIC_SWEPT.reached();
      deletedAtMs.remove(topic); // marks that stay are timed and swept again
      tiers.updates().forget(topic, () -> {});
    }
    sweepNext();
  }
}
