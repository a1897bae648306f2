package dev.tidemark.bench.workload;

import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Product;
import dev.tidemark.bench.rig.Rig;
import org.jspecify.annotations.Nullable;

/** One column of the comparison, with the cluster that its workloads currently share. */
public final class Side implements AutoCloseable {
  private final String title;
  private final Product product;
  private final boolean isBaseline;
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

  /** Discards the shared cluster. The next workload starts another. */
  @Override
  public void close() {
    if (shared != null) {
      shared.close();
      shared = null;
    }
  }
}
