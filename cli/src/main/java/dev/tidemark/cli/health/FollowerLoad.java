package dev.tidemark.cli.health;

import static java.util.Objects.requireNonNull;

import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.replica.stats.FollowerStatus;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.replica.stats.Throughput;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One broker's replication traffic between two surveys. It is summed over the broker's partitions,
 * because they share its disk, network and throttle.
 */
public final class FollowerLoad {
  /**
   * An in-sync follower that lags by less than this is not considered behind, since it lacks only
   * the records in flight.
   */
  private static final long BEHIND_MS = 1_000;

  private final int broker;
  private final List<ReplicaStatus> leaders = new ArrayList<>();
  private double backlogBytes;
  private double followedRate;
  private double ledRate;
  private double applyRate;
  private boolean behind;
  private boolean positionUnknown;

  private FollowerLoad(int broker) {
    this.broker = broker;
  }

  /**
   * Returns the load of each broker that hosts a replica of these topics. Partitions with a single
   * replica are ignored.
   */
  public static Collection<FollowerLoad> between(
      Survey first, Survey last, Predicate<String> topics) {
    Map<Integer, FollowerLoad> loads = new TreeMap<>();
    var earlier = first.replicas();
    for (ReplicationSnapshot snapshot : last.snapshots()) {
      int id = snapshot.brokerId();
      double seconds =
          first.snapshots().stream()
              .filter(one -> one.brokerId() == id)
              .mapToDouble(one -> (snapshot.timestampMs() - one.timestampMs()) / 1e3)
              .sum();
      for (ReplicaStatus replica : snapshot.replicas()) {
        if (snapshot.serves(replica.topicPartition())
            && replica.leader() != null
            && !replica.leader().followers().isEmpty()
            && topics.test(replica.topic())) {
          ReplicaStatus before = earlier.getOrDefault(replica.topicPartition(), Map.of()).get(id);
          boolean comparable =
              before != null && before.leaderEpoch() == replica.leaderEpoch() && seconds > 0;
          add(loads, replica, comparable ? requireNonNull(before).leader() : null, seconds);
        }
      }
    }
    return loads.values();
  }

  private static void add(
      Map<Integer, FollowerLoad> loads,
      ReplicaStatus replica,
      @Nullable LeaderStatus before,
      double seconds) {
    LeaderStatus now = requireNonNull(replica.leader());
    double written = rate(before == null ? null : before.writeRate(), now.writeRate(), seconds);
    FollowerLoad own = loads.computeIfAbsent(replica.leaderId(), FollowerLoad::new);
    own.ledRate += written;
    own.leaders.add(replica);
    for (FollowerStatus follower : now.followers()) {
      Throughput applied =
          before == null
              ? null
              : before.followers().stream()
                  .filter(one -> one.brokerId() == follower.brokerId())
                  .map(FollowerStatus::applyRate)
                  .findAny()
                  .orElse(null);
      FollowerLoad load = loads.computeIfAbsent(follower.brokerId(), FollowerLoad::new);
      load.leaders.add(replica);
      load.followedRate += written;
      load.applyRate += rate(applied, follower.applyRate(), seconds);
      if (!follower.inSync() || follower.lagMs() > BEHIND_MS) {
        load.behind = true;
        load.backlogBytes += (double) follower.lagBytes();
        load.positionUnknown |= follower.logEndOffset() < 0;
      }
    }
  }

  /**
   * The rate between two samples of a counter. Counters restart with each leader epoch, so after an
   * election the broker's own average is used instead.
   */
  private static double rate(@Nullable Throughput before, Throughput now, double seconds) {
    return before == null || now.totalBytes() < before.totalBytes()
        ? now.bytesPerSecond()
        : (now.totalBytes() - before.totalBytes()) / seconds;
  }

  public int broker() {
    return broker;
  }

  /**
   * Predicts how long the current backlog takes to clear, at the given apply rate or else the
   * measured one.
   */
  public CatchUp now(@Nullable Double givenRate) {
    String note = positionUnknown ? "; backlog is a lower bound" : "";
    if (givenRate != null) {
      return CatchUp.of(broker, backlogBytes, followedRate, givenRate, "given" + note);
    }
    if (behind && applyRate == 0) {
      return new CatchUp(broker, backlogBytes, followedRate, 0, null, "not replicating" + note);
    }
    return CatchUp.of(
        broker, backlogBytes, followedRate, applyRate, behind ? "measured" + note : "in sync");
  }

  /**
   * Predicts the catch-up time after an outage of this broker. By then it also has to follow the
   * partitions that it leads now.
   */
  public CatchUp after(Duration outage, @Nullable Double givenRate, ApplyCapacity capacity)
      throws IOException {
    double writeRate = followedRate + ledRate;
    double backlog = backlogBytes + writeRate * outage.toMillis() / 1e3;
    if (givenRate != null) {
      return CatchUp.of(broker, backlog, writeRate, givenRate, "given");
    }
    if (backlog == 0) {
      return CatchUp.of(broker, 0, 0, 0, "no writes in the sample");
    }
    if (behind && applyRate > 0) {
      return CatchUp.of(broker, backlog, writeRate, applyRate, "measured");
    }
    double throttle = capacity.throttle(broker, leaders);
    double fetchRate = capacity.fetchRate(leaders);
    return CatchUp.of(
        broker,
        backlog,
        writeRate,
        Math.min(throttle, fetchRate),
        throttle <= fetchRate ? "replication throttle" : "estimated by fetching from here");
  }
}
