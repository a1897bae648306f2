package dev.tidemark.quorum;

import dev.tidemark.env.Reply;
import dev.tidemark.virtual.Scheduler;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.Trace;
import dev.tidemark.virtual.VirtualNetwork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Voters and observers in virtual time, over a virtual network and virtual disks. */
final class QuorumCluster {
  private static final long WALL_MS = 1_700_000_000_000L;
  static final String CLUSTER = "cluster";

  final Scheduler scheduler;
  final VirtualNetwork network;
  final List<QuorumMember> members = new ArrayList<>();
  final QuorumTruth truth = new QuorumTruth();
  private final List<QuorumVoter> voters = new ArrayList<>();

  QuorumCluster(long seed, int voterCount, int observerCount) throws IOException {
    this(seed, voterCount, observerCount, SnapshotConfig.DEFAULTS, null);
  }

  /**
   * Formats the machines without starting them. Voter ids start at 1, and observer ids follow.
   *
   * @param reader receives a line for each event; null to compute only the hash
   */
  QuorumCluster(
      long seed,
      int voterCount,
      int observerCount,
      SnapshotConfig snapshots,
      @Nullable Consumer<String> reader)
      throws IOException {
    this(seed, voterCount, observerCount, snapshots, reader, QuorumTimeouts.DEFAULTS);
  }

  QuorumCluster(
      long seed,
      int voterCount,
      int observerCount,
      SnapshotConfig snapshots,
      @Nullable Consumer<String> reader,
      QuorumTimeouts timeouts)
      throws IOException {
    this(seed, voterCount, observerCount, snapshots, reader, timeouts, voterCount);
  }

  /** The bootstrap servers are only the first {@code listedCount} voters. */
  QuorumCluster(
      long seed,
      int voterCount,
      int observerCount,
      SnapshotConfig snapshots,
      @Nullable Consumer<String> reader,
      QuorumTimeouts timeouts,
      int listedCount)
      throws IOException {
    scheduler = new Scheduler(new Trace(reader));
    network = new VirtualNetwork(scheduler, seed);
    List<QuorumAddress> bootstrap = new ArrayList<>();
    for (int id = 1; id <= voterCount; id++) {
      QuorumAddress address = new QuorumAddress("n" + id, QuorumMember.PORT);
      if (id <= listedCount) {
        bootstrap.add(address);
      }
      voters.add(new QuorumVoter(id, QuorumMember.directoryId(id), address));
    }
    for (int id = 1; id <= voterCount + observerCount; id++) {
      boolean votes = id <= voterCount;
      int driftPpm = 100 * (id % 3 - 1);
      SimNode machine = new SimNode("n" + id, network, seed, WALL_MS, driftPpm);
      QuorumNodeConfig settings =
          new QuorumNodeConfig(
              id,
              QuorumMember.directoryId(id),
              CLUSTER,
              QuorumMember.LISTENER,
              new QuorumAddress("n" + id, QuorumMember.PORT),
              bootstrap,
              votes,
              timeouts,
              snapshots,
              List.of(),
              Map.of(),
              new ListedControllers(bootstrap, List.of()));
      QuorumMember member = new QuorumMember(machine, network, settings, truth);
      member.dir().create();
      member.dir().syncName();
      if (votes) {
        QuorumBootstrap.write(member.dir(), voters, QuorumMember.LISTENER, WALL_MS);
      }
      members.add(member);
    }
  }

  QuorumMember member(int id) {
    return members.get(id - 1);
  }

  void startAll() {
    members.forEach(QuorumMember::start);
  }

  /** The active member with the highest epoch, or null. */
  @Nullable QuorumMember active() {
    QuorumMember newest = null;
    int newestEpoch = -1;
    for (QuorumMember member : members) {
      if (member.isActive()) {
        int epoch = member.leaderChanges().get(member.leaderChanges().size() - 1).epoch();
        if (epoch > newestEpoch) {
          newest = member;
          newestEpoch = epoch;
        }
      }
    }
    return newest;
  }

  /** Advances time until a member is active. */
  QuorumMember awaitActive() {
    return awaitActiveOtherThan(0);
  }

  /** Advances time until a member with another id is active. */
  QuorumMember awaitActiveOtherThan(int id) {
    boolean came =
        scheduler.runUntil(
            () -> {
              QuorumMember active = active();
              return active != null && active.id() != id;
            },
            20_000);
    QuorumMember active = active();
    if (!came || active == null) {
      throw new AssertionError("no other member than " + id + " became active in 20 s");
    }
    return active;
  }

  /**
   * Appends on a member and advances time until the append completes. Returns true if it committed.
   */
  boolean append(QuorumMember on, String topic, long limitMs) {
    Boolean[] committed = {null};
    on.append(topic, Reply.of(lastOffset -> committed[0] = true, cause -> committed[0] = false));
    boolean _ = scheduler.runUntil(() -> committed[0] != null, limitMs);
    return committed[0] != null && committed[0];
  }

  /** Advances time until all running members have received exactly these topics. */
  boolean awaitTopics(List<String> expected) {
    return scheduler.runUntil(
        () ->
            members.stream()
                .filter(QuorumMember::isRunning)
                .allMatch(member -> member.topics().equals(expected)),
        20_000);
  }
}
