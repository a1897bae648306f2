package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Batch;
import dev.tidemark.bench.load.Streams;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Tidemark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;

/** What brokers still serve, and how fast, while their controllers have no quorum. */
final class NoQuorum extends Workload {
  private static final int RECORDED_ROUNDS = 5;
  private static final int LEADER = 1;

  NoQuorum() {
    super(
        "no-quorum",
        Subject.ANY_BROKER,
        ClusterSpec.DEDICATED_CONTROLLERS,
        """
        Three brokers and three dedicated controllers, of which the active one and another get
        `kill -9` and stay down for 120 s. Two loads at full speed take turns of 1 s: unbatched
        writes to one partition, and on Tidemark four `linearizable` HTTP readers at a leader. They warm the nodes up for 70 s first. The
        rates are from the last five turns of the outage, and of the 20 s after it.
        """
            + Bystanders.METHOD
            + "Three more such clients fetch, ask for the latest offset and commit offsets.");
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.cluster();
    try (Bystanders clients = new Bystanders(trial, cluster, 1, cluster.size())) {
      clients.addConsumers();
      Loads warmed = Loads.create(trial);
      warmed.run(70);
      int active = cluster.quorum().awaitAllVoters();
      List<Integer> victims = List.of(active, cluster.quorum().voterBut(active));
      clients.watch(
          "No quorum",
          () -> {
            victims.forEach(cluster::kill);
            return warmed.measure("No quorum", 120);
          });
      clients.watch(
          "Quorum returns",
          () -> {
            for (int victim : victims) {
              cluster.launch(victim);
            }
            cluster.quorum().awaitAllVoters();
            return trial.observe(cluster, 4);
          });
      cluster.topics().awaitIsr(clients.topic().partitions(), LEADER, cluster.size());
      Loads fresh = Loads.create(trial); // the leaders of the first topics may have moved
      clients.watch("With a quorum", () -> fresh.measure("With a quorum", 20));
      trial.deleteLater(clients.topic());
    }
  }

  private record Rates(double writes, double reads) {}

  private record Loads(Trial trial, Topic written, Topic read, List<String> failures) {
    static Loads create(Trial trial) throws Exception {
      Topic written = trial.cluster().topics().create(1, LEADER, Map.of());
      Topic read = trial.cluster().topics().create(1, LEADER, Map.of());
      trial.deleteLater(written);
      trial.deleteLater(read);
      return new Loads(trial, written, read, new ArrayList<>());
    }

    List<Rates> measure(String title, double standardSeconds) throws Exception {
      failures.clear();
      List<Rates> all = run(standardSeconds);
      for (Rates rates : all.subList(Math.max(0, all.size() - RECORDED_ROUNDS), all.size())) {
        trial.record(title + ", `acks=all` records/s", rates.writes);
        if (hasReadLevels()) {
          trial.record(title + ", `linearizable` reads/s", rates.reads);
        }
      }
      trial.record(title + ", turns at full speed that failed", failures.size());
      failures.stream().findFirst().ifPresent(cause -> trial.note(title + ": " + cause));
      return all;
    }

    List<Rates> run(double standardSeconds) throws Exception {
      List<Rates> all = new ArrayList<>();
      long startNs = System.nanoTime();
      do {
        all.add(new Rates(orZero(this::writeRate), hasReadLevels() ? orZero(this::readRate) : 0));
      } while (Trial.secondsSince(startNs) < standardSeconds * trial.sizing.scale());
      return all;
    }

    private boolean hasReadLevels() {
      return trial.product() instanceof Tidemark;
    }

    private double writeRate() throws Exception {
      Batch batch = Batch.of(1, 100, "none");
      long startNs = System.nanoTime();
      return Streams.produce(written, batch, 1, 5, trial.sizing.seconds(1), WriteLoad.UNLIMITED)
          / Trial.secondsSince(startNs);
    }

    private double readRate() throws Exception {
      int port = trial.cluster().node(LEADER).httpPort();
      return ReadLevels.linearizableRate(port, read, trial.sizing.seconds(1));
    }

    /** A cluster that stops serving is a result here, and does not fail the workload. */
    private double orZero(Callable<Double> turn) throws Exception {
      try {
        return turn.call();
      } catch (IOException | ExecutionException e) {
        failures.add(String.valueOf(e.getMessage()));
        Trial.sleep(trial.sizing.seconds(1));
        return 0;
      }
    }
  }
}
