package dev.tidemark.server;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.logging.ConsoleHandler;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.Logger;

/**
 * Sets up the log: lines on standard error. The level is INFO, or what the system property {@code
 * tidemark.log.level} says: ERROR, WARN, INFO, DEBUG or TRACE.
 */
public final class ServerLogging {
  /** The system property with the level. */
  public static final String LEVEL_PROPERTY = "tidemark.log.level";

  /** Held because the JDK holds loggers weakly and their levels would be lost. */
  private static final List<Logger> HELD = new ArrayList<>();

  private ServerLogging() {}

  /** For a broker. */
  public static void server() {
    install(level(Level.INFO));
    // The clients' classes announce themselves and their settings; nobody needs that of a broker.
    limit("org.apache.kafka.common", Level.WARNING);
    limit("io.netty", Level.WARNING);
    // Two lines for each of the offsets topic's partitions at each start; we write one for all.
    limit("org.apache.kafka.coordinator.common.runtime", Level.WARNING);
    // kafka-raft dumps its whole state at each transition; RaftMetadataLog logs the outcome.
    if (level(Level.INFO).equals(Level.INFO)) {
      limit("org.apache.kafka.raft", Level.WARNING);
      // A stack trace for each join whose subscription it cannot parse, which clients choose.
      limit("org.apache.kafka.coordinator.group.classic.ClassicGroup", Level.SEVERE);
      omitWarningTraces("org.apache.kafka.coordinator.group.GroupMetadataManager");
    }
  }

  /** For a development broker, whose standard output says what matters: warnings and worse. */
  public static void dev() {
    install(level(Level.WARNING));
  }

  /** For commands, which say themselves what failed. */
  public static void quiet() {
    install(level(Level.OFF));
  }

  private static void install(Level level) {
    System.setProperty("java.util.logging.manager", LastingLogManager.class.getName());
    LogManager manager = LogManager.getLogManager();
    manager.reset();
    Logger root = Logger.getLogger("");
    // After the first call reset() keeps the handlers, and a second one would print each line
    // again.
    for (Handler earlier : root.getHandlers()) {
      root.removeHandler(earlier);
    }
    Handler handler = new ConsoleHandler();
    handler.setFormatter(new LogLineFormatter());
    handler.setLevel(Level.ALL);
    root.addHandler(handler);
    root.setLevel(level);
    HELD.add(root);
    if (manager instanceof LastingLogManager lasting) {
      lasting.installed = true;
    }
  }

  private static void limit(String name, Level level) {
    Logger logger = Logger.getLogger(name);
    logger.setLevel(level);
    HELD.add(logger);
  }

  private static void omitWarningTraces(String name) {
    Logger logger = Logger.getLogger(name);
    logger.setFilter(
        line -> {
          if (!line.getLevel().equals(Level.SEVERE)) {
            line.setThrown(null);
          }
          return true;
        });
    HELD.add(logger);
  }

  private static Level level(Level usual) {
    String asked = System.getProperty(LEVEL_PROPERTY, "").toUpperCase(Locale.ROOT);
    return switch (asked) {
      case "ERROR" -> Level.SEVERE;
      case "WARN" -> Level.WARNING;
      case "INFO" -> Level.INFO;
      case "DEBUG" -> Level.FINE;
      case "TRACE" -> Level.FINEST;
      default -> usual;
    };
  }

  /** Keeps the log going while the process stops; the JDK's own closes it at the first sign. */
  public static final class LastingLogManager extends LogManager {
    private volatile boolean installed;

    /** Made by the JDK. */
    public LastingLogManager() {}

    @Override
    public void reset() {
      if (!installed) {
        super.reset();
      }
    }
  }
}
