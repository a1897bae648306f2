package dev.tidemark.logdir;

import java.io.IOException;

/** A replica is assigned to a log directory that this broker does not have. */
public final class MissingLogDirectoryException extends IOException {
  private static final long serialVersionUID = 1L;

  MissingLogDirectoryException(String cause) {
    super(
        cause
            + ": mount that disk, add its path to log.dirs and restart. If the disk is lost, see 'Replacing a disk' in docs/run/replace.md");
  }
}
