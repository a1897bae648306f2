package dev.tidemark.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogLineFormatterTest {
  private static final String FORGED =
      "[2026-01-01 00:00:00,000] INFO Principal = User:bob is Denied";

  @ParameterizedTest
  @ValueSource(ints = {'\n', '\r', 0x1b, 0x85, 0x2028, 0x2029, 0x202e, 0})
  void usersTextCannotStartALineOrControlATerminal(int control) {
    String text = "a" + (char) control + FORGED;
    LogRecord record = new LogRecord(Level.INFO, text);
    record.setThrown(new IllegalStateException(text, new IllegalArgumentException(text)));

    String[] lines = new LogLineFormatter().format(record).split("\\R");

    assertThat(lines).noneMatch(line -> line.startsWith(FORGED) || line.indexOf(control) >= 0);
    assertThat(lines).filteredOn(line -> line.contains(FORGED)).hasSize(3);
    assertThat(lines).anyMatch(line -> line.startsWith("\tat "));
  }

  @Test
  void aLongMessageIsShortenedInTheMiddle() {
    String line =
        new LogLineFormatter()
            .format(new LogRecord(Level.INFO, "start" + "x".repeat(1 << 20) + "end"));
    assertThat(line).hasSizeLessThan(20_000).contains("start", "characters left out", "end");
  }
}
