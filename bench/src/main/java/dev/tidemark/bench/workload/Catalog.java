package dev.tidemark.bench.workload;

import dev.tidemark.bench.rig.ClusterSpec;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * All workloads, in the order in which they run. Workloads that share a cluster are adjacent.
 * Within such a group, those that restart nodes come last, because a restarted JVM is cold.
 */
public final class Catalog {
  private static final ClusterSpec ONE = ClusterSpec.ONE_NODE;
  private static final ClusterSpec THREE = ClusterSpec.THREE_NODES;
  private static final ClusterSpec TLS = THREE.with(ClusterSpec.Listeners.TLS);

  public static final List<Workload> ALL =
      List.of(
          new Startup("startup", THREE),
          new Throughput("throughput", THREE, WriteLoad.UNBATCHED, WriteLoad.BATCHED),
          new PhysicalLimit(),
          new Throughput("batches", THREE, WriteLoad.SMALL, WriteLoad.LZ4),
          new Latency("latency", THREE, 180),
          new Consume("consume", THREE),
          // After latency, which the deletion of their many gigabytes would disturb.
          new Sustained(),
          new Hold(),
          new SyncedWrites(),
          RoundRobin.inPageCache(),
          RoundRobin.sustained(),
          new Transactions(),
          new ShareQueue(),
          new Backup(),
          new AdminBurst(),
          new Freeze(),
          new Failover(),
          new Zones(),
          new NoQuorum(),
          new ControllerKill(),
          new SlowMetadata(),
          new NetworkCuts(),
          new RollingRestart(),
          new Startup("startup-single", ONE),
          new Throughput("throughput-single", ONE, WriteLoad.UNBATCHED, WriteLoad.BATCHED),
          new Throughput("batches-single", ONE, WriteLoad.SMALL, WriteLoad.LZ4, WriteLoad.GZIP),
          new Latency("latency-single", ONE, 10),
          new Consume("consume-single", ONE),
          new Syncs(),
          new SingleRecords(),
          new ColdReads(),
          new Churn(),
          new Recovery(),
          new Outage(),
          new TestkitStart(),
          new ReadLevels(),
          new Scrape(),
          new Console(),
          new ManyPartitions("partitions", Workload.Subject.TIDEMARK, 20_000),
          new Simulator(),
          new ManyPartitions("partitions-2000", Workload.Subject.ANY_BROKER, 2_000),
          new QuorumCommit(),
          new Throughput("tls", TLS, WriteLoad.BATCHED),
          new Consume("tls-consume", TLS),
          new Production(),
          new ThreadShares(),
          new Acls(),
          new Apply(),
          new Schemas(),
          Variants.shards(),
          Variants.replicaComparison(),
          new Rejoin(),
          new PlannerBenchmark(),
          new Balance(),
          new CompactedJoin(),
          new Repairs(),
          new Mirroring(),
          new Migration(),
          new BackupCut("backup-cut", 1_000),
          new BackupCut("backup-cut-20000", 20_000),
          new BackupSchedule(),
          new BackupRate(),
          new BackupMemory(),
          new TieredTraffic(),
          new TieredReplace(),
          new TieredScale("tiered-objects", 1_000, 10, 100),
          new TieredScale("tiered-marks", 20_000, 1));

  /** The workloads that run if none is named. */
  public static final Set<String> DEFAULT =
      Set.of(
          "startup",
          "throughput",
          "relay",
          "latency",
          "consume",
          "synced",
          "freeze",
          "failover",
          "recovery",
          "outage",
          "testkit",
          "simulator",
          "read-levels",
          "scrape",
          "partitions");

  /** Names that stand for several workloads. */
  public static final Map<String, List<String>> SETS =
      Map.of(
          "storage",
          List.of("compacted-join", "repair"),
          "availability",
          List.of(
              "admin-burst",
              "freeze",
              "failover",
              "no-quorum",
              "controller-kill",
              "slow-metadata"));

  private Catalog() {}
}
