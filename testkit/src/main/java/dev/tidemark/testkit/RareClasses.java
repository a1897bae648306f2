package dev.tidemark.testkit;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The Bouncy Castle classes, which only some private key formats need, those of client telemetry,
 * and those of the schema formats. Each group is stored in one file, which takes less than half the
 * space of thousands of jar entries.
 */
final class RareClasses {
  private static final List<String> FORMATS =
      List.of(
          "org.apache.avro.",
          "com.google.protobuf.",
          "com.google.gson.",
          "com.networknt.",
          "com.ethlo.",
          "com.squareup.",
          "kotlin.",
          "okio.");

  private RareClasses() {}

  /**
   * The file with that class, in the format of {@link StartClasses#FILE}; null if it is not rare.
   */
  static @Nullable String fileOf(String className) {
    if (className.startsWith("org.bouncycastle.")) {
      return "rare.classes";
    }
    for (String library : FORMATS) {
      if (className.startsWith(library)) {
        return "formats.classes";
      }
    }
    return className.startsWith("org.apache.kafka.shaded.") ? "telemetry.classes" : null;
  }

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
