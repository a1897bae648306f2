package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Product;
import dev.tidemark.bench.rig.Rig;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** One column of the comparison, with the cluster that its workloads currently share. */
public final class Side implements AutoCloseable {
  private final String title;
  private final Product product;
  private final boolean isBaseline;
  private final List<Topic> leftovers = new CopyOnWriteArrayList<>();
  private @Nullable Cluster shared;

  public Side(String title, Product product, boolean isBaseline) {
    this.title = title;
    this.product = product;
    this.isBaseline = isBaseline;
  }

  public String title() {
    return title;
  }

  public Product product() {
    return product;
  }

  boolean isBaseline() {
    return isBaseline;
  }

  Cluster cluster(Rig rig, ClusterSpec spec) throws Exception {
    Cluster cluster = shared;
    if (cluster == null) {
      cluster = new Cluster(rig, product, spec);
      shared = cluster;
      cluster.start();
    }
    return cluster;
  }

  void deleteLater(Topic topic) {
    leftovers.add(topic);
  }

  /** Deletes the topics that were left in the shared cluster, and waits for their files to go. */
  void deleteLeftovers() throws Exception {
    Cluster cluster = shared;
    if (cluster == null) {
      return;
    }
    for (Topic topic : leftovers) {
      cluster.topics().delete(topic);
    }
    for (Topic topic : leftovers) {
      cluster.await("the removal of " + topic.name(), () -> cluster.directories(topic).isEmpty());
    }
    leftovers.clear();
  }

  /** Discards the shared cluster. The next workload starts another. */
  @Override
  public void close() {
    if (shared != null) {
      shared.close();
      shared = null;
      leftovers.clear();
    }
  }
}
