package dev.tidemark.testing;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Captures the lines that Tidemark's classes log until it is closed, without time and level. */
public final class LogLines extends Handler implements AutoCloseable {
  private final Logger logger = Logger.getLogger("dev.tidemark");
  private final List<String> written = new CopyOnWriteArrayList<>();

  public LogLines() {
    logger.setLevel(Level.INFO);
    logger.addHandler(this);
  }

  public List<String> written() {
    return written;
  }

  /** The lines that contain this text. */
  public List<String> with(String text) {
    return written.stream().filter(line -> line.contains(text)).toList();
  }

  @Override
  public void publish(LogRecord line) {
    written.add(line.getMessage());
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    logger.removeHandler(this);
  }
}
