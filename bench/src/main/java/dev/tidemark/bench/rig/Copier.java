package dev.tidemark.bench.rig;

import java.io.IOException;

/**
 * Copies the benchmark's topics from a source cluster to a target cluster, under the same names.
 */
public sealed interface Copier extends AutoCloseable permits Link, MirrorMaker {
  Cluster target();

  /** Stops copying, and keeps the JVM with its compiled code. */
  void pause() throws Exception;

  void resume() throws Exception;

  /** Reads all processes but the source's. Throws if one has exited. */
  Usage usage() throws IOException;

  /** Ends any process of its own, and leaves the clusters running. */
  @Override
  void close();
}
