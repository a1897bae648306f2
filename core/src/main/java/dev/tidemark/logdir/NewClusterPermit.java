package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * The file that lets an empty node start a new cluster by itself, once. Nothing else tells a new
 * disk from the mount point of a missing one. It is in the first log directory, so it is hidden
 * with that disk, and formatting removes it. Only its name counts. See decision 0072.
 */
public final class NewClusterPermit {
  public static final String FILE = "tidemark-allow-new-cluster";

  private static final String TEXT =
      "This node may start a new cluster. Formatting the directory removes this file.\n";

  private NewClusterPermit() {}

  public static boolean isIn(Directory dir) throws IOException {
    return dir.exists(FILE);
  }

  /** Creates the directory if needed. Throws {@link LogDirRejectedException} unless it is empty. */
  public static void grant(Directory dir) throws IOException {
    dir.create();
    LogDirIdentity.requireEmpty(dir);
    dir.syncName();
    dir.writeAtomically(FILE, TEXT.getBytes(StandardCharsets.UTF_8));
  }

  static void useUp(Directory dir) throws IOException {
    if (isIn(dir)) {
      dir.delete(FILE);
      dir.sync();
    }
  }
}
