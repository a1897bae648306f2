package dev.tidemark.cli.backup.store;

import java.io.IOException;

/** A file of a backup is missing, or is not as it was written. */
public final class DamagedFileException extends IOException {
  private static final long serialVersionUID = 1L;

  DamagedFileException(String file, String problem) {
    super(file + " " + problem);
  }
}
