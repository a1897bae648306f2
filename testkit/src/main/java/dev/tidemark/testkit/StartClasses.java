package dev.tidemark.testkit;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * The code of the classes that the start of a cluster needs, in the order in which it needs them.
 * They lie in one file, for to find thousands in a jar takes longer than to load them.
 */
final class StartClasses {
  /**
   * How many there are, then name, length and code of one after the other; the build writes it.
   * Those of the JDK have no code.
   */
  static final String FILE = "start.classes";

  private static final int BUFFER_BYTES = 1 << 16;

  private StartClasses() {}

  /**
   * Loads all on a thread of its own, for whoever starts the cluster is busy with running them, and
   * takes from the jar what is not there yet. It initialises none, so that no two threads can wait
   * for each other.
   *
   * @param file null while the build makes it
   */
  static void loadAhead(@Nullable InputStream file, EngineLoader loader) {
    if (file != null) {
      Thread thread = new Thread(() -> loadAll(file, loader), "tidemark-class-loading");
      thread.setDaemon(true);
      thread.start();
    }
  }

  private static void loadAll(InputStream file, EngineLoader loader) {
    try (var in = new DataInputStream(new BufferedInputStream(file, BUFFER_BYTES))) {
      for (int left = in.readInt(); left > 0; left--) {
        String name = in.readUTF();
        byte[] code = new byte[in.readInt()];
        in.readFully(code);
        load(name, code, loader);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the testkit's jar is damaged; fetch it anew", e);
    }
  }

  private static void load(String name, byte[] code, EngineLoader loader) {
    try {
      if (code.length == 0) {
        Class<?> unused = loader.loadClass(name);
      } else {
        loader.offer(name, code);
      }
    } catch (ClassNotFoundException | LinkageError e) {
      // Another JDK may not have it, and whoever needs it is told.
    }
  }
}
