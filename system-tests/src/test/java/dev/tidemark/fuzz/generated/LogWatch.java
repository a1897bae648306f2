package dev.tidemark.fuzz.generated;

import dev.tidemark.server.ServerLogging;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/**
 * Replaces the process's log handlers, and checks that no request causes an error or a stack trace.
 */
final class LogWatch extends Handler {
  private LogRecord first;
  private BooleanSupplier areReplicasRemoved = () -> false;

  /** Removes the process's other handlers. */
  static LogWatch ofProcess() {
    LogWatch watch = new LogWatch();
    ServerLogging.server();
    Logger root = Logger.getLogger("");
    Arrays.stream(root.getHandlers()).forEach(root::removeHandler);
    root.addHandler(watch);
    return watch;
  }

  /** The controller must report partitions whose only replica an authorized request has removed. */
  void expectOfflinePartitionsWhile(BooleanSupplier condition) {
    areReplicasRemoved = condition;
  }

  /** Throws for the first error or stack trace since the last call. */
  void check() {
    LogRecord found = take();
    if (found != null) {
      Finding finding = new Finding("logged by " + found.getLoggerName(), found.getMessage());
      finding.initCause(found.getThrown());
      throw finding;
    }
  }

  LogRecord take() {
    LogRecord found = first;
    first = null;
    return found;
  }

  @Override
  public void publish(LogRecord line) {
    if (String.valueOf(line.getMessage())
            .contains(" is offline: it waits for one of the brokers [1]")
        && areReplicasRemoved.getAsBoolean()) {
      return;
    }
    if (first == null && (line.getLevel().equals(Level.SEVERE) || line.getThrown() != null)) {
      first = line;
    }
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}
}
