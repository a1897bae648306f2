package dev.tidemark.env;

import java.util.Map;

/**
 * The levels of this process's loggers, which can be changed while it runs. Levels are Kafka's:
 * OFF, FATAL, ERROR, WARN, INFO, DEBUG, TRACE. Callable from any thread.
 */
public interface LogLevels {
  /** The logger whose level applies where no other is set. */
  String ROOT = "root";

  /** The effective level of every existing logger, sorted by name. */
  Map<String, String> levels();

  /** Sets the level of a logger that {@link #levels} lists. */
  void set(String logger, String level);

  /** Clears a logger's level, so that it inherits its parent's. */
  void unset(String logger);

  /** An implementation with no loggers. */
  static LogLevels none() {
    return new LogLevels() {
      @Override
      public Map<String, String> levels() {
        return Map.of();
      }

      @Override
      public void set(String logger, String level) {
        throw new IllegalArgumentException("There is no logger " + logger);
      }

      @Override
      public void unset(String logger) {
        throw new IllegalArgumentException("There is no logger " + logger);
      }
    };
  }
}
