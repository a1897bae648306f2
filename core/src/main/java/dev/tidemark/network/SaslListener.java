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
 * What the connections of one SASL listener share: its mechanisms, and the limits for clients that
 * have not authenticated. Owned by the listener's shard.
 */
public final class SaslListener {
  private final SaslMechanisms mechanisms;
  private final Limits limits;
  private final Background background;
  private final Map<InetAddress, Set<SaslSession>> pending = new LinkedHashMap<>();
  private int pendingCount;

  /**
   * What a client may use before it has authenticated.
   *
   * @param maxFrameBytes the largest frame before authentication
   * @param timeoutMs from the connection, or the start of a re-authentication, to its success
   * @param maxPending connections that have not authenticated yet, at least 1
   * @param failureDelayMs how long a client waits to learn that it failed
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
   * Counts a new connection. At the limit the oldest one of the address with the most makes room:
   * rejecting the newcomer would let one silent host lock everybody out.
   */
  void addPending(InetAddress address, SaslSession session) {
    if (pendingCount >= limits.maxPending()) {
      Collections.max(pending.values(), Comparator.comparingInt(Set::size))
          .iterator()
          .next()
          .evict();
    }
    pending.computeIfAbsent(address, unused -> new LinkedHashSet<>()).add(session);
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
