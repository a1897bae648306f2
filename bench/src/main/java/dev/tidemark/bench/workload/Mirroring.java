package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.CopyLag;
import dev.tidemark.bench.load.Tasks;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Copier;
import dev.tidemark.bench.rig.Kafka;
import dev.tidemark.bench.rig.Link;
import dev.tidemark.bench.rig.MirrorMaker;
import dev.tidemark.bench.rig.Tidemark;
import dev.tidemark.bench.rig.Topics;
import dev.tidemark.bench.rig.Usage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.resource.PatternType;

/** A link from Kafka to Tidemark, beside MirrorMaker 2 from Kafka to Kafka. */
final class Mirroring extends Workload {
  private static final int BACKLOG_MB = 1_000;
  private static final int LARGE_BACKLOG_MB = 10_000;
  private static final int RECORDS_PER_MB = 1_000;
  private static final int RECORDS_PER_SECOND = 500;
  private static final int PARTITIONS_PER_TOPIC = 100;

  /** More frequent polls would add to the CPU time that is measured. */
  private static final double POLL_SECONDS = 0.05;

  private static final int POLLS_PER_RSS_SAMPLE = 5;

  /** A planned promotion fences Kafka with ACLs. The super user spares the rig a login. */
  private static final ClusterSpec SOURCE =
      ClusterSpec.ONE_NODE.with(
          Map.of(
              "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
              "super.users", "User:ANONYMOUS"));

  private record Backlog(long records, Usage used, long peakRssBytes) {
    void record(Trial trial, int megabytes) {
      String name = String.format(Locale.ROOT, "Backlog of %,d MB, ", megabytes);
      trial.record(name + "MB/s", records / used.seconds() / RECORDS_PER_MB);
      trial.record(name + "CPU µs/record", used.cpuSeconds() * 1e6 / records);
      trial.record(name + "CPU without JIT compilers, µs/record", used.microsWithoutJit(records));
      trial.record(name + "peak RSS, MB", peakRssBytes / 1e6);
    }
  }

  Mirroring() {
    super(
        "link",
        Subject.ANY_BROKER,
        null,
        """
        The source is one Kafka broker. The target is one Tidemark node with a link, or one Kafka
        broker with MirrorMaker %s, which has a task per core and batches of 256 KiB. CPU and RSS are
        those of all but the source. Backlog: the copy is paused while 6 partitions get records of
        1,000 B, and timed from the first to the last advance of the target's high watermarks; a first
        1,000 MB is the warm-up.
        Lag: %d records of 100 B a second for 20 s after 10 s of warm-up, each timed from
        when it was due at the source's producer until the target's consumer has it. Only Tidemark
        gets the large backlog and the promotion: `link promote` with a fence and one group, for
        topics of 100 partitions, from the start of its JVM until each partition acknowledges a write.
        """
            .formatted(MirrorMaker.VERSION, RECORDS_PER_SECOND));
  }

  @Override
  void run(Trial trial) throws Exception {
    int megabytes = trial.sizing.count(BACKLOG_MB);
    int largeMegabytes =
        trial.product() instanceof Tidemark ? trial.sizing.count(LARGE_BACKLOG_MB) : 0;
    int rounds = trial.sizing.rounds(1);
    requireSpace(trial, (1L + rounds) * megabytes + largeMegabytes);
    Cluster source = trial.newCluster(Kafka.resolve(trial.rig), SOURCE);
    source.start();
    Topic topic = source.topics().create(6);
    try (Copier copier = startCopier(trial, source)) {
      awaitCopy(source, copier, topic);
      copyBacklog(trial, source, copier, topic, megabytes);
      for (int round = 0; round < rounds; round++) {
        copyBacklog(trial, source, copier, topic, megabytes).record(trial, megabytes);
      }
      measureLag(trial, source, copier, topic);
      if (copier instanceof Link link) {
        copyBacklog(trial, source, link, topic, largeMegabytes).record(trial, largeMegabytes);
        measurePromotion(trial, link);
      }
    }
  }

  private static void requireSpace(Trial trial, long megabytes) throws IOException {
    // Both clusters hold every record; the rest is for batch overhead and the brokers' reserves.
    long neededMb = megabytes * 5 / 2;
    long freeMb = trial.rig.freeBytes() / 1_000_000;
    if (freeMb < neededMb) {
      throw new IOException(
          "This workload needs %d MB of disk space, but %d MB are free; use --home or --scale"
              .formatted(neededMb, freeMb));
    }
  }

  private static Copier startCopier(Trial trial, Cluster source) throws Exception {
    if (trial.product() instanceof Tidemark release) {
      Cluster target =
          trial.newCluster(ClusterSpec.ONE_NODE.with(Link.nodeConfig(trial.rig, source)));
      target.start();
      Link link = new Link(trial.rig, release, source, target);
      link.create();
      return link;
    }
    Cluster target = trial.newCluster(ClusterSpec.ONE_NODE);
    target.start();
    return new MirrorMaker(trial.rig, source, target);
  }

  private static void awaitCopy(Cluster source, Copier copier, Topic topic) throws Exception {
    long records = source.topics().records(topic);
    Cluster target = copier.target();
    target.await(
        "the copy of " + topic.name(),
        () -> {
          copier.usage(); // throws if the copier has exited
          return target.topics().records(topic) == records;
        });
  }

  private static Backlog copyBacklog(
      Trial trial, Cluster source, Copier copier, Topic topic, int megabytes) throws Exception {
    copier.pause();
    WriteLoad.fill(topic, megabytes);
    trial.rig.run("sync"); // keeps the source's flush out of the measurement
    Topics copies = copier.target().topics();
    long end = source.topics().records(topic);
    long start = copies.records(topic);
    Usage before = copier.usage();
    copier.resume();
    long peakRssBytes = 0;
    long copied = start;
    long progressNs = System.nanoTime();
    for (int polls = 0; copied < end; polls++) {
      if (copied == start) { // a paused link takes up to a second to notice its new rate
        before = copier.usage();
      }
      if (polls % POLLS_PER_RSS_SAMPLE == 0) {
        peakRssBytes = Math.max(peakRssBytes, copier.usage().rssBytes());
      }
      Trial.sleep(POLL_SECONDS);
      long now = copies.records(topic);
      progressNs = now > copied ? System.nanoTime() : progressNs;
      copied = now;
      if (copied > end || Trial.secondsSince(progressNs) > Tasks.TIMEOUT_SECONDS) {
        throw new IOException(
            "The target has %d records of the source's %d".formatted(copied, end));
      }
    }
    Usage used = copier.usage().since(before);
    return new Backlog(end - start, used, Math.max(peakRssBytes, used.rssBytes()));
  }

  private static void measureLag(Trial trial, Cluster source, Copier copier, Topic topic)
      throws Exception {
    trial.rig.run("sync");
    int warmUp = (int) (RECORDS_PER_SECOND * trial.sizing.maxWarmUpSeconds(10));
    int measured = (int) Math.ceil(RECORDS_PER_SECOND * trial.sizing.seconds(20));
    Usage before = copier.usage();
    double[] lagsMs =
        CopyLag.lagsMs(
            source.clients(),
            copier.target().clients(),
            topic,
            RECORDS_PER_SECOND,
            warmUp + measured);
    Samples samples = new Samples(Arrays.copyOfRange(lagsMs, warmUp, lagsMs.length));
    trial.record("Lag p50, ms", samples.percentile(50));
    trial.record("Lag p99, ms", samples.percentile(99));
    trial.record("Lag p99.9, ms", samples.percentile(99.9));
    trial.record("Steal time, % of a core", copier.usage().since(before).stealPercentOfCore());
  }

  private static void measurePromotion(Trial trial, Link link) throws Exception {
    Cluster source = link.source();
    int partitions = trial.sizing.partitions(1_000);
    List<Topic> topics = new ArrayList<>();
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    for (int left = partitions; left > 0; left -= PARTITIONS_PER_TOPIC) {
      Topic topic = source.topics().create(Math.min(left, PARTITIONS_PER_TOPIC));
      topics.add(topic);
      topic.partitions().forEach(one -> offsets.put(one, new OffsetAndMetadata(1)));
    }
    source.admin().alterConsumerGroupOffsets("readers", offsets).all().get();
    // The command does not fence a topic without ACLs, since that would lock out its readers.
    var grant = Acls.allow("ANONYMOUS", Topics.PREFIX, PatternType.PREFIXED);
    source.admin().createAcls(List.of(grant)).all().get();
    for (Topic topic : topics) {
      awaitCopy(source, link, topic);
    }
    trial.rig.run("sync");
    long startNs = System.nanoTime();
    link.promote(topics.stream().map(Topic::name).toList());
    link.target().topics().writeToEach(offsets.keySet(), 1, 0);
    trial.record(
        String.format(Locale.ROOT, "Planned promotion of %,d partitions, s", partitions),
        Trial.secondsSince(startNs));
  }
}
