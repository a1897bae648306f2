package dev.tidemark.cli.failover;

import java.io.Closeable;
import java.io.IOException;

/** Undoes a temporary change to the cluster once, at the end of a block or on Ctrl-C. */
final class Cleanup implements Closeable {
  private final Closeable undo;
  private boolean done;

  Cleanup(Closeable undo) {
    this.undo = undo;
  }

  void alsoOnExit() {
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  try {
                    close();
                  } catch (IOException e) {
                    System.err.println("tidemark: " + e.getMessage());
                  }
                },
                "tidemark-cleanup"));
  }

  @Override
  public synchronized void close() throws IOException {
    if (!done) {
      done = true;
      undo.close();
    }
  }
}
