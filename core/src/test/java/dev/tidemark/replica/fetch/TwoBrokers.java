package dev.tidemark.replica.fetch;

import dev.tidemark.env.Directory;
import dev.tidemark.log.Batches;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PageCache;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.Checkpoints;
import dev.tidemark.replica.HeldBackground;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.ReplicaContext;
import dev.tidemark.replica.ReplicaMarks;
import dev.tidemark.replica.isr.BrokerRegistry;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.replica.isr.FollowerContacts;
import dev.tidemark.replica.isr.IsrProposal;
import dev.tidemark.replica.isr.LagRule;
import dev.tidemark.replica.isr.ReplicaRounds;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import dev.tidemark.virtual.VirtualTimers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Broker 1 leads the partitions of a topic, broker 2 follows; both in virtual time. */
final class TwoBrokers {
  static final Uuid TOPIC_ID = new Uuid(3, 9);
  static final List<Integer> REPLICAS = List.of(1, 2);

  final VirtualClock clock = new VirtualClock(1_700_000_000_000L);
  final VirtualTimers timers = new VirtualTimers(clock);
  final HeldBackground background = new HeldBackground();
  final Map<Integer, PartitionLeader> leaders = new TreeMap<>();
  final FollowerContacts contacts = new FollowerContacts();
  final List<IsrProposal> proposals = new ArrayList<>();
  final List<PartitionFollower> followers = new ArrayList<>();
  final PageCache leaderCache = new PageCache();
  private final StepBudget steps = new StepBudget(24 << 20);
  private final VirtualDisk leaderDisk = new VirtualDisk(1);
  final VirtualDisk followerDisk = new VirtualDisk(2);
  final ReplicationThrottle leaderThrottle = new ReplicationThrottle(QuotaWindow.defaults());
  final ReplicationThrottle fetchThrottle = new ReplicationThrottle(QuotaWindow.defaults());

  /** The ISR by partition. An unlisted partition has all of {@link #REPLICAS}. */
  private final Map<Integer, List<Integer>> inSync = new TreeMap<>();

  LogConfig followerSettings = LogConfig.defaults();

  TwoBrokers() {
    leaderDisk.useClock(clock::wallMs);
    followerDisk.useClock(clock::wallMs);
  }

  ReplicaContext context(int brokerId) {
    BrokerRegistry brokers =
        new BrokerRegistry() {
          @Override
          public boolean isEligible(int broker, long epoch) {
            return true;
          }

          @Override
          public boolean isAlive(int broker) {
            return true;
          }

          @Override
          public long ownEpoch() {
            return 10L + brokerId;
          }
        };
    return new ReplicaContext(
        brokerId,
        background,
        timers,
        clock,
        (proposal, reply) -> proposals.add(proposal),
        brokers,
        Checkpoints.NONE,
        LagRule.defaults(),
        contacts,
        1 << 20);
  }

  ReplicaFetchSession newSession(ReplicaSessionConfig config, ReplicaRounds rounds) {
    var source =
        new LedPartitions() {
          @Override
          public PartitionLeader find(Uuid topicId, int partition) {
            return leaders.get(partition);
          }

          @Override
          public Errors missing(Uuid topicId, int partition, int leaderEpoch) {
            return Errors.UNKNOWN_TOPIC_ID;
          }
        };
    return new ReplicaFetchSession(source, config, leaderThrottle, context(1), rounds);
  }

  ReplicaFetcher newFetcher(ReplicaFetcherConfig config, LeaderConnection leader) {
    return new ReplicaFetcher(1, config, leader, followerThrottle(), steps, context(2));
  }

  /** The throttle of the followers on broker 2, whose metadata is as recent as the leader's. */
  FollowerThrottle followerThrottle() {
    return new FollowerThrottle(
        fetchThrottle,
        id -> inSync.getOrDefault(id.partition(), REPLICAS).contains(2),
        new MoveQuota(),
        id -> false);
  }

  /** Commits a partition's ISR, which both brokers apply at once. */
  void commitIsr(int partition, List<Integer> isr) {
    inSync.put(partition, isr);
    PartitionLeader leader = leaders.get(partition);
    int epoch = leader.partitionEpoch() + 1;
    leader.onCommitted(new CommittedPartition(1, leader.leaderEpoch(), epoch, REPLICAS, isr));
  }

  private PartitionLog open(VirtualDisk disk, int partition, LogConfig settings)
      throws IOException {
    LogId id = new LogId("events", partition, TOPIC_ID);
    Directory folder = disk.root().directory(id.dirName());
    return PartitionLog.open(
        id,
        disk == leaderDisk ? leaderCache.over(folder) : folder,
        settings,
        LogOpenOptions.unknown(),
        clock);
  }

  /** Adds the next partition, with a leader and a follower that no fetcher has yet. */
  PartitionFollower addPartition() throws IOException {
    int partition = followers.size();
    CommittedPartition committed = new CommittedPartition(1, 0, 0, REPLICAS, REPLICAS);
    PartitionLog log = open(leaderDisk, partition, LogConfig.defaults());
    leaders.put(
        partition, new PartitionLeader(new ReplicaMarks(log), committed, 0, 1, null, context(1)));
    PartitionFollower follower =
        new PartitionFollower(
            new ReplicaMarks(open(followerDisk, partition, followerSettings)), 1, 0, 0, context(2));
    followers.add(follower);
    return follower;
  }

  void produce(int partition, String... values) throws Exception {
    leaders.get(partition).append(Batches.plain(clock.wallMs(), values), AppendOrigin.CLIENT);
  }

  long end(int partition) {
    return followers.get(partition).log().logEndOffset();
  }
}
