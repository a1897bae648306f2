package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Batch;
import dev.tidemark.bench.load.CommittingGroups;
import dev.tidemark.bench.load.Tasks;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Link;
import dev.tidemark.bench.rig.Tidemark;
import dev.tidemark.bench.rig.Topics;
import dev.tidemark.bench.rig.ZooKeeperKafka;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.resource.PatternType;

/** A move of many topics and groups from a Kafka that has no batched OffsetFetch. */
final class Migration extends Workload {
  private static final int TOPICS_PER_GROUP = 2;
  private static final long ROUND_NS = 1_000_000_000;
  private static final double WRITE_PAUSE_SECONDS = 0.25;
  private static final Batch RECORD = Batch.of(1, 100, "none");

  /** Without a super user, since the writer must meet the fence. */
  private static final ClusterSpec SOURCE =
      ClusterSpec.ONE_NODE.with(
          Map.of(
              "authorizer.class.name",
              "kafka.security.authorizer.AclAuthorizer",
              "allow.everyone.if.no.acl.found",
              "true"));

  Migration() {
    super(
        "migration",
        Subject.TIDEMARK,
        null,
        """
        One Tidemark node follows one broker of Kafka %s with ZooKeeper, by a link with default
        configs. In a round, once a second, each of 1,000 topics gets a record, and each of 500 groups
        commits in two topics. Age: after each round, the time since the start of the commits that
        made the oldest offset at Tidemark, for 45 s after 20 s of warm-up. Then the groups stop, and
        `link promote` runs while all topics get a write every 250 ms. Writes stop from the start of
        the last one that Kafka acknowledges for all topics until Tidemark has acknowledged one for each.
        """
            .formatted(ZooKeeperKafka.VERSION));
  }

  @Override
  void run(Trial trial) throws Exception {
    try (var kafka = ZooKeeperKafka.start(trial.rig)) {
      Cluster source = trial.newCluster(kafka, SOURCE);
      source.start();
      Cluster target =
          trial.newCluster(ClusterSpec.ONE_NODE.with(Link.nodeConfig(trial.rig, source)));
      target.start();
      // The command does not fence a topic without ACLs.
      var grant = Acls.allow("ANONYMOUS", Topics.PREFIX, PatternType.PREFIXED);
      source.admin().createAcls(List.of(grant)).all().get();
      Set<TopicPartition> partitions = source.topics().createMany(trial.sizing.partitions(1_000));
      var groups = new CommittingGroups(partitions, partitions.size() / TOPICS_PER_GROUP);
      source.admin().listConsumerGroupOffsets("any").all().get(); // creates the offsets topic
      source.await("the first commits", () -> groups.commit(source.endpoint(1), 0));

      Link link = new Link(trial.rig, (Tidemark) trial.product(), source, target);
      long startNs = System.nanoTime();
      link.create();
      target.await(
          "the first offsets",
          () -> {
            Trial.sleep(1); // a poll of all groups takes the node's CPU
            return groups.lowestOffset(target.admin()) == 0;
          });
      trial.record("Creation of the link until all offsets follow, s", Trial.secondsSince(startNs));

      long lastOffset = measureAge(trial, link, partitions, groups);
      measurePromotion(trial, link, partitions);
      if (groups.lowestOffset(target.admin()) != lastOffset) {
        throw new IOException("A group lacks its last offset after the promotion");
      }
    }
  }

  /** Round N commits the offset N. Returns the last one. */
  private static long measureAge(
      Trial trial, Link link, Set<TopicPartition> partitions, CommittingGroups groups)
      throws Exception {
    double warmUpSeconds = trial.sizing.maxWarmUpSeconds(20);
    double endSeconds = warmUpSeconds + trial.sizing.seconds(45);
    long startNs = System.nanoTime();
    List<Long> commitTimesNs = new ArrayList<>(List.of(startNs));
    List<Double> agesSeconds = new ArrayList<>();
    while (agesSeconds.isEmpty() || Trial.secondsSince(startNs) < endSeconds) {
      long nextRoundNs = System.nanoTime() + ROUND_NS;
      link.source().topics().writeToEach(partitions, 1, 0);
      commitTimesNs.add(System.nanoTime());
      if (!groups.commit(link.source().endpoint(1), commitTimesNs.size() - 1)) {
        throw new IOException("Kafka rejected a commit");
      }
      int oldest = (int) groups.lowestOffset(link.target().admin());
      if (oldest < 0) {
        throw new IOException("A copied offset has disappeared");
      }
      if (Trial.secondsSince(startNs) >= warmUpSeconds) {
        agesSeconds.add(Trial.secondsSince(commitTimesNs.get(oldest)));
      }
      Tasks.parkUntil(nextRoundNs);
    }
    int rounds = commitTimesNs.size() - 1;
    trial.record("Commits per group and second", rounds / Trial.secondsSince(startNs));
    trial.record("Age of the oldest offset, median, s", Samples.of(agesSeconds).median());
    trial.record("Age of the oldest offset, maximum, s", Samples.of(agesSeconds).percentile(100));
    return rounds;
  }

  private static void measurePromotion(Trial trial, Link link, Set<TopicPartition> partitions)
      throws Exception {
    long startNs = System.nanoTime();
    Future<Long> exitNs =
        Tasks.start(() -> {
          link.promote(List.of());
          return System.nanoTime();
        });
    long lastWriteNs = startNs;
    for (long nowNs = startNs;
        acknowledges(link.source(), partitions) && !exitNs.isDone();
        nowNs = System.nanoTime()) {
      lastWriteNs = nowNs;
      Trial.sleep(WRITE_PAUSE_SECONDS);
    }
    // Rejected writes to all mirrors would slow the promotion down.
    Set<TopicPartition> one = Set.of(partitions.iterator().next());
    while (!acknowledges(link.target(), one) && !exitNs.isDone()) {
      Trial.sleep(WRITE_PAUSE_SECONDS);
    }
    if (exitNs.isDone()) {
      exitNs.get(); // throws the command's failure
    }
    link.target().topics().writeToEach(partitions, 1, 0);
    trial.record("Promotion, writes stop, s", Trial.secondsSince(lastWriteNs));
    trial.record(
        "Promotion, last write at Kafka until the command exits, s",
        (exitNs.get() - lastWriteNs) / 1e9);
    trial.record("Promotion, whole command, s", (exitNs.get() - startNs) / 1e9);
  }

  private static boolean acknowledges(Cluster cluster, Set<TopicPartition> partitions)
      throws Exception {
    return RECORD.writeTo(cluster.endpoint(1), partitions).equals(partitions);
  }
}
