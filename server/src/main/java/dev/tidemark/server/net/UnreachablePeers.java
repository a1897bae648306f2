package dev.tidemark.server.net;

import dev.tidemark.env.Clock;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks the nodes that this node cannot connect to, and why, across all shards. Thread-safe. */
public final class UnreachablePeers {
  private static final Logger LOG = LoggerFactory.getLogger(UnreachablePeers.class);

  static final String REFUSED = "connection refused; check that the node is running";
  static final String UNKNOWN_NAME = "its name cannot be resolved; check the name and DNS";
  static final String TIMED_OUT = "connecting timed out; check the address and firewalls";

  /**
   * Refusals are logged only after this long, because a restarting node refuses connections for a
   * moment.
   */
  private static final long REFUSAL_GRACE_MS = 2_000;

  private static final long NEW_CAUSE_INTERVAL_MS = 10_000;
  private static final long SAME_CAUSE_INTERVAL_MS = 60_000;

  /** A peer is forgotten after this long without a failed attempt. */
  private static final long FORGET_MS = 60_000;

  private static final int MAX_DESCRIBED = 10;

  private final Clock clock;
  private final Map<String, Peer> peers = new TreeMap<>();

  private static final class Peer {
    String cause = "";
    String loggedCause = "";
    long failingSinceMs;
    long failedMs;
    long loggedMs;
    boolean reached = true;
    boolean logRecovery;
  }

  public UnreachablePeers(Clock clock) {
    this.clock = clock;
  }

  synchronized void onFailed(String host, int port, String cause) {
    long nowMs = clock.monotonicMs();
    forgetOld(nowMs);
    String address = address(host, port);
    Peer peer = peers.computeIfAbsent(address, _ -> new Peer());
    if (peer.reached) {
      peer.reached = false;
      peer.failingSinceMs = nowMs;
    }
    peer.cause = cause;
    peer.failedMs = nowMs;
    long intervalMs =
        cause.equals(peer.loggedCause) ? SAME_CAUSE_INTERVAL_MS : NEW_CAUSE_INTERVAL_MS;
    if ((peer.loggedCause.isEmpty() || nowMs - peer.loggedMs >= intervalMs)
        && (!cause.equals(REFUSED) || nowMs - peer.failingSinceMs >= REFUSAL_GRACE_MS)) {
      peer.loggedCause = cause;
      peer.loggedMs = nowMs;
      peer.logRecovery = true;
      LOG.warn("Cannot reach the node at {} ({}).", address, cause);
    }
  }

  /**
   * Records a successful connection. The peer's entry is kept, so that a flapping peer cannot flood
   * the log.
   */
  synchronized void onReached(String host, int port) {
    Peer peer = peers.get(address(host, port));
    if (peer != null) {
      peer.reached = true;
      if (peer.logRecovery) {
        peer.logRecovery = false;
        LOG.info("Reached the node at {} again.", address(host, port));
      }
    }
  }

  /**
   * Returns {@code reason}, which says why this node is not serving, followed by the peers that it
   * last failed to reach.
   */
  public synchronized String explain(String reason) {
    forgetOld(clock.monotonicMs());
    String failing =
        peers.entrySet().stream()
            .filter(peer -> !peer.getValue().reached)
            .limit(MAX_DESCRIBED)
            .map(peer -> peer.getKey() + " (" + peer.getValue().cause + ")")
            .collect(Collectors.joining(", "));
    return failing.isEmpty()
        ? reason
        : reason + (reason.endsWith("?") ? "" : ".") + " This node cannot reach " + failing;
  }

  private void forgetOld(long nowMs) {
    peers.values().removeIf(peer -> nowMs - peer.failedMs > FORGET_MS);
  }

  private static String address(String host, int port) {
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
  }
}
