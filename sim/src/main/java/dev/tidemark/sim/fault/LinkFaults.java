package dev.tidemark.sim.fault;

import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.virtual.SentFrame;
import dev.tidemark.virtual.VirtualNetwork;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Cuts and slows links, and breaks connections; {@code onDone} is called when the fault has ended.
 */
final class LinkFaults {
  private static final int MAX_SLOW_MS = 1_000;
  private static final int MAX_LATE_MS = 5_000;
  private static final int MAX_SENDING_MS = 300;
  private static final int PERCENT_BACKOFF = 50;
  private static final int PERCENT_OLD_FETCHES = 10;
  private static final int MAX_OLD_FETCHES = 20;

  private final FaultContext context;
  private final VirtualNetwork network;
  private final Runnable onDone;
  private final List<SentFrame> firstFetches = new ArrayList<>();

  LinkFaults(FaultContext context, Runnable onDone) {
    this.context = context;
    this.network = context.cluster.network;
    this.onDone = onDone;
  }

  /** Whether the run's cuts heal with TCP's backoff. In other runs, held frames arrive at once. */
  static boolean healsWithBackoff(SimulatedCluster cluster) {
    return cluster.randomness("tcp backoff").chance(PERCENT_BACKOFF);
  }

  /** One direction between two hosts. */
  private record Link(String from, String to) {}

  private static Link link(ClusterNode from, ClusterNode to) {
    return new Link(from.host(), to.host());
  }

  void cutTwo(ClusterNode one, ClusterNode other, int durationMs) {
    cut(List.of(link(one, other), link(other, one)), durationMs);
  }

  void cutOneWay(ClusterNode from, ClusterNode to, int durationMs) {
    cut(List.of(link(from, to)), durationMs);
  }

  /** Cuts a node off from all others. */
  void isolate(ClusterNode node, int durationMs) {
    List<Link> links = new ArrayList<>();
    for (ClusterNode other : context.cluster.all()) {
      if (other != node) {
        links.add(link(node, other));
        links.add(link(other, node));
      }
    }
    cut(links, durationMs);
  }

  /**
   * Separates the other cluster from this one, or from just one node, or resets what joins them.
   */
  void cutClusters(ClusterNode one, int durationMs) {
    boolean resets = context.randomness.chance(25);
    List<Link> links = new ArrayList<>();
    for (ClusterNode own : context.randomness.chance(70) ? context.cluster.all() : List.of(one)) {
      for (ClusterNode other : context.cluster.otherNodes()) {
        if (resets) {
          network.resetBetween(own.host(), other.host());
        } else {
          links.add(link(own, other));
          links.add(link(other, own));
        }
      }
    }
    cut(links, durationMs);
  }

  private void cut(List<Link> links, int durationMs) {
    links.forEach(link -> network.cutOneWay(link.from, link.to));
    context.after(
        durationMs,
        "heal",
        () -> {
          if (healsWithBackoff(context.cluster)) {
            long backoffMs = 0;
            for (Link link : links) {
              backoffMs = Math.max(backoffMs, network.healWithBackoff(link.from, link.to));
            }
            context.after(backoffMs, "connections have resumed", onDone);
          } else {
            links.forEach(link -> network.healOneWay(link.from, link.to));
            onDone.run();
          }
        });
  }

  /** Blocks about half of all links, each for a part of the duration. */
  void clog(int durationMs) {
    for (ClusterNode from : context.cluster.all()) {
      for (ClusterNode to : context.cluster.all()) {
        if (from != to && context.randomness.chance(50)) {
          int startMs = context.randomness.nextInt(durationMs);
          int endMs = startMs + context.randomness.nextInt(durationMs - startMs);
          context.after(startMs, "clog", () -> network.cutOneWay(from.host(), to.host()));
          context.after(endMs, "free", () -> network.healOneWay(from.host(), to.host()));
        }
      }
    }
    context.after(durationMs, "all are free", onDone);
  }

  void reset(ClusterNode one, ClusterNode other) {
    network.resetBetween(one.host(), other.host());
    onDone.run();
  }

  void halfOpen(ClusterNode one, ClusterNode other) {
    network.muteBetween(one.host(), other.host());
    onDone.run();
  }

  /**
   * In some runs, starts recording the Fetch requests that open a session, from any incarnation of
   * a node, so that they can be replayed as late frames.
   */
  void recordFirstFetches() {
    if (context.cluster.randomness("old fetches").chance(PERCENT_OLD_FETCHES)) {
      context.cluster.tap(frame -> {
        if (frame.isRequest(ApiKeys.FETCH)
            && frame.listenerName().equals("PLAINTEXT")
            && ReceivedRequest.parse(frame.payload()).body().data()
                instanceof FetchRequestData fetch
            && fetch.replicaState().replicaId() >= 0
            && fetch.sessionEpoch() == 0) {
          firstFetches.add(frame);
        }
      });
    }
  }

  private void repeatFirstFetches(ClusterNode from, ClusterNode to, int withinMs) {
    List<SentFrame> sent =
        firstFetches.stream()
            .filter(one -> one.from().equals(from.host()) && one.to().equals(to.host()))
            .toList();
    for (SentFrame frame : sent.subList(Math.max(0, sent.size() - MAX_OLD_FETCHES), sent.size())) {
      context.after(
          context.randomness.nextInt(withinMs),
          "old fetch",
          () -> {
            // It ends the follower's current session, as a reset of its connection would.
            network.recordInterference(from.host(), to.host());
            context.replay(ReceivedRequest.parse(frame.payload()), to, ClusterNode.PORT);
          });
    }
  }

  /**
   * Delays the open connections between two nodes, and then resets them at the connecting side.
   * Frames that are in flight still arrive, but late.
   */
  void late(ClusterNode one, ClusterNode other) {
    int lateMs = 1 + context.randomness.nextInt(MAX_LATE_MS);
    network.delayBetween(one.host(), other.host(), lateMs);
    context.after(
        context.randomness.nextInt(MAX_SENDING_MS),
        "old connections end",
        () -> network.resetDialedBetween(one.host(), other.host()));
    repeatFirstFetches(one, other, lateMs);
    repeatFirstFetches(other, one, lateMs);
    context.after(lateMs, "late frames have come", onDone);
  }

  void slow(ClusterNode one, ClusterNode other, int durationMs) {
    int delayMs = 1 + context.randomness.nextInt(MAX_SLOW_MS);
    network.slow(one.host(), other.host(), delayMs);
    network.slow(other.host(), one.host(), delayMs);
    context.after(
        durationMs,
        "fast again",
        () -> {
          network.slow(one.host(), other.host(), 0);
          network.slow(other.host(), one.host(), 0);
          onDone.run();
        });
  }
}
