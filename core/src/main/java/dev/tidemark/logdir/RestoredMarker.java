package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import java.io.IOException;

/**
 * The file that an offline restore leaves in a log directory. The original cluster may still run,
 * so a broker that finds it makes its cluster give up the bucket of tiered storage, and the
 * producer ids of its transactional ids.
 */
public final class RestoredMarker {
  public static final String NAME = ".restored";

  private RestoredMarker() {}

  public static void write(Directory logDir) throws IOException {
    logDir.writeAtomically(NAME, new byte[0]);
  }

  public static boolean isIn(Directory logDir) throws IOException {
    return logDir.exists(NAME);
  }

  public static void remove(Directory logDir) throws IOException {
    logDir.delete(NAME);
    logDir.sync();
  }
}
