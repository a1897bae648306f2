package dev.tidemark.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletionException;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.apache.kafka.common.errors.CoordinatorNotAvailableException;
import org.junit.jupiter.api.Test;

class ShareGroupLogFilterTest {
  private static final String SUMMARY = "Failed to read summary of the share partition";

  @Test
  void anErrorThatTheClientGetsIsAWarningWithItsCause() {
    LogRecord line = filtered(SUMMARY, new CoordinatorNotAvailableException("It is loading"));

    assertThat(line.getLevel()).isEqualTo(Level.WARNING);
    assertThat(line.getThrown()).isNull();
    assertThat(line.getMessage()).isEqualTo(SUMMARY + ": It is loading");
  }

  @Test
  void aBugStaysAnErrorWithItsStackTrace() {
    LogRecord line = filtered(SUMMARY, new IllegalStateException());

    assertThat(line.getLevel()).isEqualTo(Level.SEVERE);
    assertThat(line.getThrown()).hasCauseInstanceOf(IllegalStateException.class);
  }

  @Test
  void otherMessagesStayErrors() {
    LogRecord line = filtered("Unable to cleanup state", new CoordinatorNotAvailableException(""));

    assertThat(line.getLevel()).isEqualTo(Level.SEVERE);
  }

  private static LogRecord filtered(String message, Throwable cause) {
    LogRecord line = new LogRecord(Level.SEVERE, message);
    line.setThrown(new CompletionException(cause));
    assertThat(new ShareGroupLogFilter().isLoggable(line)).isTrue();
    return line;
  }
}
