package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Tasks;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Report;
import dev.tidemark.bench.report.Result;
import dev.tidemark.bench.rig.Checkout;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Product;
import dev.tidemark.bench.rig.Rig;
import dev.tidemark.bench.rig.Usage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalDouble;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One run of a workload on one side: it provides the clusters and collects the figures. */
public final class Trial {
  private final Workload workload;
  private final Side side;
  private final Report earlier;
  private final List<Cluster> ownClusters = new CopyOnWriteArrayList<>();
  private final Map<String, List<Double>> figures = new LinkedHashMap<>();
  private final List<String> notes = new CopyOnWriteArrayList<>();
  final Rig rig;
  final Checkout checkout;
  final Sizing sizing;

  public Trial(
      Workload workload, Side side, Rig rig, Checkout checkout, Sizing sizing, Report earlier) {
    this.earlier = earlier;
    this.workload = workload;
    this.side = side;
    this.rig = rig;
    this.checkout = checkout;
    this.sizing = sizing;
  }

  /** Runs the workload. If it fails or reaches the limit, the result says so. */
  public Result run(Duration limit) throws InterruptedException {
    long startNs = System.nanoTime();
    String failure = limit.isNegative() ? "Not started, because the time limit had passed." : null;
    if (failure == null) {
      Future<?> task =
          Tasks.start(() -> {
            deleteLeftovers();
            // Keeps the flush of an earlier workload's dirty pages out of the measurement.
            rig.run("sync");
            workload.run(this);
            return null;
          });
      try {
        task.get(limit.toMillis(), TimeUnit.MILLISECONDS);
      } catch (ExecutionException e) {
        failure = describe(e);
      } catch (TimeoutException e) {
        task.cancel(true);
        failure = "Stopped at the time limit.";
      }
    }
    ownClusters.forEach(Cluster::close);
    if (failure != null) {
      side.close(); // the shared cluster may have a dead or frozen node
    }
    return new Result(
        workload.name(),
        workload.method(),
        side.title(),
        figures(),
        List.copyOf(notes),
        failure,
        secondsSince(startNs));
  }

  private static String describe(Throwable error) {
    return Stream.iterate(error, Objects::nonNull, Throwable::getCause)
        .filter(one -> !(one instanceof ExecutionException))
        .map(one -> one.getClass().getSimpleName() + ": " + one.getMessage())
        .collect(Collectors.joining("; caused by "))
        .replace('\n', ' ');
  }

  private synchronized Map<String, List<Double>> figures() {
    Map<String, List<Double>> copy = new LinkedHashMap<>();
    figures.forEach((title, values) -> copy.put(title, List.copyOf(values)));
    return copy;
  }

  /** Adds a round's value to a row. The title ends with the unit. */
  synchronized void record(String title, double value) {
    if (!Double.isFinite(value)) {
      throw new IllegalStateException("Nothing was measured for \"" + title + "\"");
    }
    figures.computeIfAbsent(title, key -> new ArrayList<>()).add(value);
  }

  /** Adds a sentence below the table. */
  void note(String text) {
    notes.add(text);
  }

  /** Returns an earlier figure of the baseline, or of this side if there is no other. */
  OptionalDouble baselineFigure(String ofWorkload, String row) {
    List<String> sides = List.copyOf(earlier.sides().keySet());
    return earlier.median(ofWorkload, sides.get(sides.size() - 1), row);
  }

  Product product() {
    return side.product();
  }

  /** Returns the running cluster that this workload shares with its neighbors. */
  Cluster cluster() throws Exception {
    // With the default of five minutes, a sustained load would need several times the disk space.
    Map<String, String> retention = Map.of("log.retention.check.interval.ms", "10000");
    return side.cluster(
        rig,
        Objects.requireNonNull(workload.sharedCluster()).with(retention).with(sizing.config()));
  }

  /** Leaves a topic in the shared cluster until the next workload or {@link #deleteLeftovers}. */
  void deleteLater(Topic topic) {
    side.deleteLater(topic);
  }

  void deleteLeftovers() throws Exception {
    side.deleteLeftovers();
  }

  /** Formats a cluster for this trial alone. The workload starts it. */
  Cluster newCluster(ClusterSpec spec) throws Exception {
    return newCluster(side.product(), spec);
  }

  /** The same for a product that need not be the one being measured. */
  Cluster newCluster(Product product, ClusterSpec spec) throws Exception {
    Cluster cluster = new Cluster(rig, product, spec.with(sizing.config()));
    ownClusters.add(cluster);
    return cluster;
  }

  /** Lets the cluster run for a scaled time, and returns what it used meanwhile. */
  Usage observe(Cluster cluster, double standardSeconds) throws Exception {
    Usage before = cluster.usage();
    sleep(standardSeconds * sizing.scale());
    return cluster.usage().since(before);
  }

  /** Sleeps. Returns null, so that a call can be the body of a {@code Callable}. */
  static @Nullable Void sleep(double seconds) throws InterruptedException {
    Thread.sleep((long) (seconds * 1000));
    return null;
  }

  static double secondsSince(long startNs) {
    return (System.nanoTime() - startNs) / 1e9;
  }
}
