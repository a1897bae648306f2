package dev.tidemark.server.s3;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A bucket's settings or credentials are unusable. The message has the cause and the remedy. */
public final class S3SetupException extends IOException {
  private static final long serialVersionUID = 1L;

  S3SetupException(String message) {
    super(message);
  }

  S3SetupException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
