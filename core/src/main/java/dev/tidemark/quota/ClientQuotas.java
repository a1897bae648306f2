package dev.tidemark.quota;

import static org.apache.kafka.common.quota.ClientQuotaEntity.CLIENT_ID;
import static org.apache.kafka.common.quota.ClientQuotaEntity.USER;

import dev.tidemark.env.Clock;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.image.ClientQuotaImage;
import org.apache.kafka.image.ClientQuotasImage;
import org.jspecify.annotations.Nullable;

/**
 * A broker's client quotas (KIP-13, KIP-55, KIP-124). Each data shard has an instance, and all
 * share the buckets.
 *
 * <p>Each group of clients has a token bucket whose capacity is its rate times one quota window. A
 * request is always served and may overdraw the bucket; its client then waits until the debt is
 * paid. Kafka averages over all windows instead, which makes clients alternate between ten-second
 * bursts and pauses.
 */
public final class ClientQuotas {
  /**
   * Beyond this many buckets, the least recently used one is evicted, since clients can choose any
   * number of ids.
   */
  static final int MAX_BUCKETS = 10_000;

  /** Ids can have 32,767 bytes; those with the same prefix of this length share a bucket. */
  private static final int MAX_ID_CHARS = 255;

  /**
   * The shortest throttle time for the request quota. Smaller debts accumulate first, because each
   * throttle costs the shard wake-ups that no client is charged for.
   */
  private static final double MIN_REQUEST_WAIT_S = 0.1;

  private static final double NS_PER_SECOND = 1e9;

  private enum Match {
    NAME,
    DEFAULT,
    ABSENT
  }

  private final Supplier<ClientQuotasImage> image;
  private final Clock clock;
  private final int windowSeconds;
  private final int windows;
  private final Map<Quota.Group, Bucket> buckets; // guarded by itself

  private static final class Bucket {
    double tokens = Double.POSITIVE_INFINITY;
    long updatedNs;
    boolean hasTurn;
    boolean isGraceUsed;
  }

  /**
   * Creates the instance for the first shard.
   *
   * @param windowSeconds {@code quota.window.size.seconds}
   * @param windows {@code quota.window.num}
   */
  public ClientQuotas(
      Supplier<ClientQuotasImage> image, Clock clock, int windowSeconds, int windows) {
    this(image, clock, windowSeconds, windows, new LinkedHashMap<>(16, 0.75f, true));
  }

  private ClientQuotas(
      Supplier<ClientQuotasImage> image,
      Clock clock,
      int windowSeconds,
      int windows,
      Map<Quota.Group, Bucket> buckets) {
    this.buckets = buckets;
    this.image = image;
    this.clock = clock;
    this.windowSeconds = windowSeconds;
    this.windows = windows;
  }

  /** The instance for another shard, which has its own view of the metadata. */
  public ClientQuotas forShard(Supplier<ClientQuotasImage> shardImage) {
    return new ClientQuotas(shardImage, clock, windowSeconds, windows, buckets);
  }

  /** The configured quotas. Each change creates a new image. */
  public ClientQuotasImage image() {
    return image.get();
  }

  /**
   * Returns the most specific quota: the user takes precedence over the client id, and a name over
   * the default.
   */
  public @Nullable Quota find(QuotaType type, String user, String clientId) {
    for (Match byUser : Match.values()) {
      for (Match byClientId : Match.values()) {
        Map<String, @Nullable String> entity = new HashMap<>();
        add(entity, USER, byUser, user);
        add(entity, CLIENT_ID, byClientId, clientId);
        ClientQuotaImage set = image().entities().get(new ClientQuotaEntity(entity));
        Double value = set == null ? null : set.quotas().get(type.key());
        if (value != null) {
          String id = clientId.substring(0, Math.min(clientId.length(), MAX_ID_CHARS));
          return new Quota(
              new Quota.Group(
                  type,
                  byUser == Match.ABSENT ? null : user,
                  byClientId == Match.ABSENT ? null : id),
              Math.min(type.unitsPerSecond(value), Long.MAX_VALUE));
        }
      }
    }
    return null;
  }

  private static void add(
      Map<String, @Nullable String> entity, String type, Match match, String name) {
    if (match != Match.ABSENT) {
      entity.put(type, match == Match.NAME ? name : null);
    }
  }

  /** Records usage, and returns the throttle time in milliseconds. */
  public int charge(Quota quota, long units) {
    synchronized (buckets) {
      return chargeBucket(quota, units);
    }
  }

  private int chargeBucket(Quota quota, long units) {
    Bucket bucket = buckets.computeIfAbsent(quota.group(), _ -> new Bucket());
    if (buckets.size() > MAX_BUCKETS) {
      buckets.remove(buckets.keySet().iterator().next());
    }
    long nowNs = clock.monotonicNs();
    double capacity = quota.perSecond() * windowSeconds;
    double earned = quota.perSecond() * Math.max(0, nowNs - bucket.updatedNs) / NS_PER_SECOND;
    bucket.updatedNs = nowNs;
    bucket.isGraceUsed &= bucket.tokens + earned < -capacity * (windows - 1);
    bucket.tokens = Math.min(capacity, bucket.tokens + earned) - units;
    double waitSeconds = Math.max(0, -bucket.tokens / quota.perSecond());
    if (quota.group().type() == QuotaType.REQUEST) {
      // As in Kafka, one JVM pause must not throttle a client for minutes.
      bucket.tokens = Math.max(bucket.tokens, -capacity * windows);
      waitSeconds = waitSeconds < MIN_REQUEST_WAIT_S ? 0 : Math.min(waitSeconds, windowSeconds);
    }
    return (int) Math.round(Math.min(waitSeconds * 1000, Integer.MAX_VALUE));
  }

  /**
   * Allows one new connection to start regardless of the debt. Called when an existing connection
   * has waited out its throttle and starts a request. Otherwise many busy connections, whose
   * combined debt always exceeds {@link #maxHoldMs}, would lock out new ones.
   */
  public void offerTurn(Quota quota) {
    synchronized (buckets) {
      Bucket bucket = buckets.get(quota.group());
      if (bucket != null) {
        bucket.hasTurn = true;
      }
    }
  }

  /** Takes the turn that {@link #offerTurn} offered, and returns false if there is none. */
  public boolean takeTurn(Quota quota) {
    synchronized (buckets) {
      Bucket bucket = buckets.get(quota.group());
      if (bucket == null || !bucket.hasTurn) {
        return false;
      }
      bucket.hasTurn = false;
      return true;
    }
  }

  /**
   * Returns true for the first call after the debt has grown beyond {@link #maxHoldMs}, and false
   * until the debt has dropped below it again.
   */
  public boolean takeGrace(Quota quota) {
    synchronized (buckets) {
      Bucket bucket = buckets.get(quota.group());
      if (bucket == null || bucket.isGraceUsed) {
        return false;
      }
      bucket.isGraceUsed = true;
      return true;
    }
  }

  /** The longest that a request is delayed for the debt of earlier connections. */
  public long maxHoldMs() {
    return 1000L * windowSeconds * (windows - 1);
  }

  /** The Fetch response size that keeps the rate even and the throttle times short. */
  public int maxFetchBytes(Quota quota) {
    return (int) Math.max(1, Math.min(quota.perSecond() * windowSeconds / 4, Integer.MAX_VALUE));
  }
}
