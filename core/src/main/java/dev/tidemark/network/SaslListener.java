package dev.tidemark.network;

import dev.tidemark.env.Background;
import java.net.InetAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * The state that the connections of one SASL listener share: its mechanisms, and the limits for
 * unauthenticated clients. Owned by the listener's shard.
 */
public final class SaslListener {
  private final SaslMechanisms mechanisms;
  private final Limits limits;
  private final Background background;
  private final Map<InetAddress, Set<SaslSession>> pending = new LinkedHashMap<>();
  private int pendingCount;

  /**
   * The limits for clients that have not authenticated.
   *
   * @param maxFrameBytes the largest frame before authentication
   * @param timeoutMs the time allowed for an authentication or re-authentication
   * @param maxPending the limit on unauthenticated connections, at least 1
   * @param failureDelayMs the delay before a failure is reported to the client
   */
  public record Limits(int maxFrameBytes, long timeoutMs, int maxPending, long failureDelayMs) {}

  /** {@code background} runs the mechanisms; it must not wait behind disk work. */
  public SaslListener(SaslMechanisms mechanisms, Limits limits, Background background) {
    this.mechanisms = mechanisms;
    this.limits = limits;
    this.background = background;
  }

  SaslMechanisms mechanisms() {
    return mechanisms;
  }

  Limits limits() {
    return limits;
  }

  Background background() {
    return background;
  }

  /**
   * Adds an unauthenticated connection. At the limit, this evicts the oldest connection from the
   * address with the most unauthenticated connections. Rejecting the new connection instead would
   * let one idle host lock out all others.
   */
  void addPending(InetAddress address, SaslSession session) {
    if (pendingCount >= limits.maxPending()) {
      Collections.max(pending.values(), Comparator.comparingInt(Set::size))
          .iterator()
          .next()
          .evict();
    }
    pending.computeIfAbsent(address, _ -> new LinkedHashSet<>()).add(session);
    pendingCount++;
  }

  void removePending(InetAddress address, SaslSession session) {
    Set<SaslSession> ofAddress = pending.get(address);
    if (ofAddress != null && ofAddress.remove(session)) {
      pendingCount--;
      if (ofAddress.isEmpty()) {
        pending.remove(address);
      }
    }
  }
}
