package dev.tidemark.server;

import java.io.PrintWriter;
import java.io.Writer;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.HexFormat;
import java.util.logging.Formatter;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.jspecify.annotations.Nullable;

/**
 * Formats one line per message, as Kafka does: {@code [2026-01-31 12:00:00,123] INFO text
 * (logger)}. Messages quote user input, so control characters are escaped here, once for all
 * loggers.
 */
final class LogLineFormatter extends Formatter {
  private static final int MAX_CHARS = 16 << 10;

  private final ZoneId zone = ZoneId.systemDefault();

  @Override
  public String format(LogRecord record) {
    StringBuilder line = new StringBuilder(160);
    line.append('[');
    appendTime(line, record.getInstant());
    line.append("] ").append(level(record.getLevel())).append(' ');
    appendEscaped(line, String.valueOf(formatMessage(record)));
    line.append(" (").append(record.getLoggerName()).append(")\n");
    if (record.getThrown() != null) {
      record.getThrown().printStackTrace(new EscapedLines(line));
    }
    return line.toString();
  }

  private static void appendEscaped(StringBuilder line, String text) {
    if (text.length() > MAX_CHARS) {
      appendEscaped(line, text.substring(0, MAX_CHARS / 2));
      line.append("[").append(text.length() - MAX_CHARS).append(" characters left out]");
      appendEscaped(line, text.substring(text.length() - MAX_CHARS / 2));
      return;
    }
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      if (next == '\n') {
        line.append("\\n");
      } else if (next != '\t' && isControl(next)) {
        line.append("\\u").append(HexFormat.of().toHexDigits(next));
      } else {
        line.append(next);
      }
    }
  }

  private static boolean isControl(char character) {
    return switch (Character.getType(character)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          true;
      default -> false;
    };
  }

  /**
   * Escapes each line of a stack trace, so that an exception's message always stays on one line.
   */
  private static final class EscapedLines extends PrintWriter {
    private final StringBuilder lines;

    EscapedLines(StringBuilder lines) {
      super(Writer.nullWriter());
      this.lines = lines;
    }

    @Override
    public void println(@Nullable Object line) {
      appendEscaped(lines, String.valueOf(line));
      lines.append('\n');
    }

    @Override
    public void println(@Nullable String line) {
      println((Object) line);
    }
  }

  /** Avoids DateTimeFormatter, which would slow down startup. */
  private void appendTime(StringBuilder line, Instant instant) {
    LocalDateTime time = LocalDateTime.ofInstant(instant, zone);
    appendPadded(line, time.getYear(), 4).append('-');
    appendPadded(line, time.getMonthValue(), 2).append('-');
    appendPadded(line, time.getDayOfMonth(), 2).append(' ');
    appendPadded(line, time.getHour(), 2).append(':');
    appendPadded(line, time.getMinute(), 2).append(':');
    appendPadded(line, time.getSecond(), 2).append(',');
    appendPadded(line, time.getNano() / 1_000_000, 3);
  }

  private static StringBuilder appendPadded(StringBuilder line, int value, int digits) {
    String text = Integer.toString(value);
    for (int i = text.length(); i < digits; i++) {
      line.append('0');
    }
    return line.append(text);
  }

  private static String level(Level level) {
    int value = level.intValue();
    if (value >= Level.SEVERE.intValue()) {
      return "ERROR";
    }
    if (value >= Level.WARNING.intValue()) {
      return "WARN";
    }
    if (value >= Level.INFO.intValue()) {
      return "INFO";
    }
    return value >= Level.FINE.intValue() ? "DEBUG" : "TRACE";
  }
}
