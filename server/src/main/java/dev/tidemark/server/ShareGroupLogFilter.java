package dev.tidemark.server;

import java.util.logging.Filter;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;

/**
 * Kafka's group coordinator logs an error if a client deletes a share group that has members, or
 * describes one during a failover. The client gets the error code and an operator has nothing to
 * do, so these lines become warnings without a stack trace.
 */
final class ShareGroupLogFilter implements Filter {
  @Override
  public boolean isLoggable(LogRecord line) {
    Throwable cause =
        line.getThrown() == null ? null : Errors.maybeUnwrapException(line.getThrown());
    if (isAboutOneRequest(line) && (cause == null || cause instanceof ApiException)) {
      line.setLevel(Level.WARNING);
      line.setThrown(null);
      if (cause != null) {
        line.setMessage(line.getMessage() + ": " + cause.getMessage());
      }
    }
    return true;
  }

  private static boolean isAboutOneRequest(LogRecord line) {
    return line.getLevel().equals(Level.SEVERE)
        && Stream.of(
                "Error deleting share group",
                "Failed to read summary of the share partition",
                "Partition end offset fetch failed")
            .anyMatch(String.valueOf(line.getMessage())::contains);
  }
}
