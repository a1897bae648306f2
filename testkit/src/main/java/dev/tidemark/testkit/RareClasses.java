package dev.tidemark.testkit;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;

/**
 * The Bouncy Castle classes, which only some private key formats need. They are stored in one file,
 * which takes less than half the space of thousands of jar entries.
 */
final class RareClasses {
  /** In the format of {@link StartClasses#FILE}; the build writes it. */
  static final String FILE = "rare.classes";

  static final String PACKAGE = "org.bouncycastle.";

  private RareClasses() {}

  /** Returns the bytecode by class name. */
  static Map<String, byte[]> read(InputStream file) throws IOException {
    Map<String, byte[]> classes = new HashMap<>();
    try (var in = new DataInputStream(new BufferedInputStream(file))) {
      for (int remaining = in.readInt(); remaining > 0; remaining--) {
        classes.put(in.readUTF(), in.readNBytes(in.readInt()));
      }
    }
    return classes;
  }
}
