package dev.tidemark.env;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A resource whose exhaustion makes file operations fail on a healthy disk. It is recognized by the
 * exception's text, because Java exposes only the C library's message and not the errno.
 */
public enum Shortage {
  /** ENOSPC, EDQUOT or EFBIG. */
  DISK_SPACE("[Nn]o space left|[Qq]uota exceeded|File too large"),
  /** EMFILE or ENFILE. */
  FILE_DESCRIPTORS("Too many open files|No file descriptors available");

  private final Pattern text;

  Shortage(String text) {
    this.text = Pattern.compile(text);
  }

  /** Whether a failure's message names this shortage. */
  public boolean matches(@Nullable String message) {
    return message != null && text.matcher(message).find();
  }
}
