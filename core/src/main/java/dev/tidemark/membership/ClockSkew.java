package dev.tidemark.membership;

import dev.tidemark.env.Clock;
import dev.tidemark.protocol.field.PrivateField;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How far this broker's wall clock is from the median of the cluster's, which heartbeat responses
 * carry. The median is extrapolated with the monotonic clock, so a jump shows at once, even without
 * a controller. Updated on shard 0, and readable on any thread. See
 * docs/internals/decisions/0045-only-a-leader-deletes.md.
 */
public final class ClockSkew {
  private static final Logger LOG = LoggerFactory.getLogger(ClockSkew.class);

  /**
   * How long the controller may respond without a median before the own clock is trusted: it runs
   * an earlier release, or it is this node and hears from no other.
   */
  private static final long MAX_WAIT_MS = 30_000;

  /**
   * How long timestamps ignore a median that has dropped. Until a controller has confirmed the
   * clocks, it responds with the slowest.
   */
  private static final long DROP_WAIT_MS = 10_000;

  private static final long NONE = Long.MIN_VALUE;

  private final Clock clock;
  private final long maxSkewMs;

  /** The median minus the monotonic clock. */
  private volatile long medianAheadMs = NONE;

  /** The same for timestamps, to which the later time is the cautious one. */
  private volatile long stampAheadMs = NONE;

  private long droppedSinceMs = NONE;
  private volatile boolean isChecked;
  private long noMedianSinceMs = NONE;
  private boolean isReported;

  /** A {@code maxSkewMs} of 0 trusts the clock without a check. */
  public ClockSkew(Clock clock, long maxSkewMs) {
    this.clock = clock;
    this.maxSkewMs = maxSkewMs;
    this.isChecked = maxSkewMs == 0;
  }

  /**
   * Applies an acknowledged heartbeat. {@code hasPeers} is whether another broker is registered.
   */
  public void onHeartbeat(BrokerHeartbeatResponseData response, boolean hasPeers) {
    if (maxSkewMs == 0) {
      return;
    }
    long nowMs = clock.monotonicMs();
    long medianMs = PrivateField.WALL_CLOCK.longIn(response, NONE);
    if (medianMs != NONE) {
      noMedianSinceMs = NONE;
      setMedianAhead(medianMs - nowMs);
    } else if (hasPeers && noMedianSinceMs == NONE) {
      noMedianSinceMs = nowMs;
    } else if (!hasPeers || nowMs - noMedianSinceMs >= MAX_WAIT_MS) {
      setMedianAhead(NONE);
    }
  }

  private void setMedianAhead(long aheadMs) {
    medianAheadMs = aheadMs;
    setStampAhead(aheadMs);
    isChecked = true;
    long skewMs = excessiveMs();
    if (skewMs != 0 && !isReported) {
      LOG.warn(
          "The wall clock is {} s {} the other nodes', more than tidemark.clock.skew.max.ms allows. This broker deletes and expires by the earlier time until the clocks are synchronized",
          Math.abs(skewMs) / 1000,
          skewMs > 0 ? "ahead of" : "behind");
    } else if (skewMs == 0 && isReported) {
      LOG.info("The wall clock agrees with the other nodes' again");
    }
    isReported = skewMs != 0;
  }

  private void setStampAhead(long aheadMs) {
    long nowMs = clock.monotonicMs();
    boolean hasDropped =
        aheadMs != NONE && stampAheadMs != NONE && stampAheadMs - aheadMs > maxSkewMs;
    if (hasDropped && droppedSinceMs == NONE) {
      droppedSinceMs = nowMs;
    } else if (!hasDropped || nowMs - droppedSinceMs >= DROP_WAIT_MS) {
      droppedSinceMs = NONE;
      stampAheadMs = aheadMs;
    }
  }

  /** How far the wall clock is ahead, or behind if negative; 0 if that is unknown or allowed. */
  public long excessiveMs() {
    return excessiveMs(medianAheadMs);
  }

  private long excessiveMs(long aheadMs) {
    long skewMs = aheadMs == NONE ? 0 : clock.wallMs() - clock.monotonicMs() - aheadMs;
    return Math.abs(skewMs) > maxSkewMs ? skewMs : 0;
  }

  /** Wraps a clock of application time, which a test may have advanced. */
  public Clock guard(Clock application) {
    return new Clock() {
      // Never far behind, or what it stamps would expire as soon as the clock is corrected.
      @Override
      public long wallMs() {
        return application.wallMs() - Math.min(0, excessiveMs(stampAheadMs));
      }

      @Override
      public long expiryMs() {
        if (!isChecked) {
          return 0;
        }
        long beforeMs = application.wallMs();
        long aheadMs = Math.max(0, excessiveMs());
        // The clock may jump, or be corrected, between the check and either reading.
        return Math.min(beforeMs, application.wallMs()) - aheadMs;
      }

      @Override
      public long clusterMs() {
        return application.wallMs() - excessiveMs();
      }

      @Override
      public long monotonicNs() {
        return application.monotonicNs();
      }
    };
  }
}
