package dev.tidemark.bench.workload;

import static java.util.Objects.requireNonNull;

import dev.tidemark.bench.load.Batch;
import dev.tidemark.bench.rig.Cluster;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** Whether the metadata, a start-up or a failover grows with what is in the bucket. */
final class TieredScale extends Workload {
  private static final int PARTITIONS_PER_TOPIC = 2_000;

  /** Each batch fills an object. */
  private static final Batch OBJECT = Batch.of(10, 100, "none");

  private final int standardPartitions;
  private final List<Integer> objectsPerPartition;

  TieredScale(String name, int partitions, Integer... objectsPerPartition) {
    super(
        name,
        Subject.CHECKOUT,
        null,
        TieredSetup.METHOD
            + String.format(
                Locale.ROOT,
                "Each of %,d partitions gets objects of 1 KB, up to %s, which are uploaded without"
                    + " that delay. Then a node that is not the active controller gets `kill -9`,"
                    + " and is restarted.",
                partitions,
                Arrays.stream(objectsPerPartition)
                    .map(String::valueOf)
                    .collect(Collectors.joining(" and then "))));
    this.standardPartitions = partitions;
    this.objectsPerPartition = List.of(objectsPerPartition);
  }

  @Override
  void run(Trial trial) throws Exception {
    try (TieredSetup setup =
        new TieredSetup(trial, Map.of("tidemark.remote.object.bytes", "1024"))) {
      Set<TopicPartition> all = new HashSet<>();
      for (int left = trial.sizing.partitions(standardPartitions);
          left > 0;
          left -= PARTITIONS_PER_TOPIC) {
        Map<String, String> config = Map.of("remote.storage.enable", "true", "retention.ms", "-1");
        all.addAll(
            setup.topics.createEmpty(Math.min(left, PARTITIONS_PER_TOPIC), 1, config).partitions());
      }
      setup.topics.awaitIsr(all, 1, 3);
      int written = 0;
      for (int objects : objectsPerPartition) {
        String title = String.format(Locale.ROOT, "%,d objects: ", (long) objects * all.size());
        upload(trial, setup, all, objects - written, title);
        written = objects;
        for (int round = 0; round < trial.sizing.rounds(3); round++) {
          restart(trial, setup, all, title);
        }
      }
    }
  }

  private static void upload(
      Trial trial, TieredSetup setup, Set<TopicPartition> all, int objects, String title)
      throws Exception {
    Cluster cluster = setup.cluster;
    setup.proxy.setRoundTripMs(0);
    long metadataBytes = metadataBytes(cluster);
    long epoch = quorumEpoch(cluster);
    long startNs = System.nanoTime();
    for (int i = 0; i < objects; i++) {
      Set<TopicPartition> left = new HashSet<>(all);
      cluster.await(
          "a write to each partition",
          () -> {
            for (var led : setup.topics.byLeader(left, 1).entrySet()) {
              left.removeAll(OBJECT.writeTo(cluster.endpoint(led.getKey()), led.getValue()));
            }
            return left.isEmpty();
          });
    }
    long last = Collections.min(setup.offsets(all, OffsetSpec.latest())) - 1;
    TieredSetup.await(() -> Collections.min(setup.offsets(all, OffsetSpec.latestTiered())) >= last);
    double count = (double) objects * all.size();
    trial.record(title + "committed per second", count / Trial.secondsSince(startNs));
    trial.record(
        title + "metadata log, bytes each", (metadataBytes(cluster) - metadataBytes) / count);
    trial.record(title + "controller elections meanwhile", (double) (quorumEpoch(cluster) - epoch));
    setup.proxy.setRoundTripMs(TieredSetup.DELAY_MS);
  }

  private static long metadataBytes(Cluster cluster) throws Exception {
    return Backup.bytesIn(List.of(cluster.logDirectory(1).resolve("__cluster_metadata-0")), ".log");
  }

  private static long quorumEpoch(Cluster cluster) throws Exception {
    return cluster.admin().describeMetadataQuorum().quorumInfo().get().leaderEpoch();
  }

  private static void restart(Trial trial, TieredSetup setup, Set<TopicPartition> all, String title)
      throws Exception {
    Cluster cluster = setup.cluster;
    int controller = cluster.activeController();
    int victim = cluster.next(controller);
    Set<TopicPartition> led = requireNonNull(setup.topics.byLeader(all, controller).get(victim));
    trial.rig.run("sync");
    long startNs = System.nanoTime();
    cluster.kill(victim);
    setup.topics.writeToEach(led, controller, victim);
    trial.record(title + "failover, s", Trial.secondsSince(startNs));
    setup.topics.awaitIsr(all, controller, 2);
    startNs = System.nanoTime();
    setup.launch(victim);
    setup.topics.awaitIsr(all, controller, 3);
    trial.record(title + "start-up until in sync, s", Trial.secondsSince(startNs));
    cluster.electPreferredLeaders();
    Trial.sleep(trial.sizing.seconds(3));
  }
}
