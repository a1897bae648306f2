package dev.tidemark.testkit;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * The classes that a cluster's startup needs, in load order. They are stored in one file, because
 * finding thousands of entries in a jar takes longer than loading them.
 */
final class StartClasses {
  /**
   * The file has the number of classes, then each class's name, length and bytecode. JDK classes
   * are listed without bytecode. The build writes the file.
   */
  static final String FILE = "start.classes";

  private static final int BUFFER_BYTES = 1 << 16;

  private StartClasses() {}

  /**
   * Loads the classes on a background thread while the caller starts the cluster. If the caller
   * needs a class that is not loaded yet, it loads that class from the jar. No class is initialized
   * here, so the two threads cannot deadlock.
   *
   * @param file null during the build step that creates the file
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
      for (int remaining = in.readInt(); remaining > 0; remaining--) {
        String name = in.readUTF();
        byte[] code = new byte[in.readInt()];
        in.readFully(code);
        load(name, code, loader);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the testkit's jar is damaged; download it again", e);
    }
  }

  private static void load(String name, byte[] code, EngineLoader loader) {
    try {
      if (code.length == 0) {
        Class<?> _ = loader.loadClass(name);
      } else {
        loader.defineIfAbsent(name, code);
      }
    } catch (ClassNotFoundException | LinkageError e) {
      // Another JDK may lack the class. Code that needs it gets the error later.
    }
  }
}
