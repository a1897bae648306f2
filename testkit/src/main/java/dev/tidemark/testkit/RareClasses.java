package dev.tidemark.testkit;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;

/**
 * The code of Bouncy Castle, which only some forms of private keys need. It lies in one file, where
 * it takes less than half the space of its thousands of entries in a jar.
 */
final class RareClasses {
  /** In the format of {@link StartClasses#FILE}; the build writes it. */
  static final String FILE = "rare.classes";

  static final String PACKAGE = "org.bouncycastle.";

  private RareClasses() {}

  /** The code by class name. */
  static Map<String, byte[]> read(InputStream file) throws IOException {
    Map<String, byte[]> classes = new HashMap<>();
    try (var in = new DataInputStream(new BufferedInputStream(file))) {
      for (int left = in.readInt(); left > 0; left--) {
        classes.put(in.readUTF(), in.readNBytes(in.readInt()));
      }
    }
    return classes;
  }
}
