package dev.tidemark.server;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.logging.ConsoleHandler;
import java.util.logging.Filter;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/**
 * Sets up logging to standard error. The level is INFO unless the system property {@code
 * tidemark.log.level} is ERROR, WARN, INFO, DEBUG or TRACE.
 */
public final class ServerLogging {
  /** The system property with the level. */
  public static final String LEVEL_PROPERTY = "tidemark.log.level";

  /**
   * Strong references to the configured loggers. The JDK references loggers weakly, so their levels
   * would otherwise be lost.
   */
  private static final List<Logger> HELD = new ArrayList<>();

  private static final String GROUPS = "org.apache.kafka.coordinator.group.";

  private ServerLogging() {}

  /** Sets up logging for a broker. */
  public static void server() {
    install(level(Level.INFO));
    // Kafka's client classes log their version and configs, which is noise in a broker's log.
    limit("org.apache.kafka.common", Level.WARNING);
    limit("io.netty", Level.WARNING);
    // This package logs two lines per offsets partition at each startup; the broker logs a single
    // summary instead.
    limit("org.apache.kafka.coordinator.common.runtime", Level.WARNING);
    // kafka-raft dumps its whole state at each transition; RaftMetadataLog logs the outcome.
    if (level(Level.INFO).equals(Level.INFO)) {
      limit("org.apache.kafka.raft", Level.WARNING);
      // It warns about each slow peer whose connection it closes; TlsHandshake reports the cause.
      limit("io.netty.handler.ssl.SslHandler", Level.SEVERE);
      // This class logs a stack trace for each JoinGroup with an unparsable subscription, which any
      // client can send.
      limit("org.apache.kafka.coordinator.group.classic.ClassicGroup", Level.SEVERE);
      // It logs an error for each fenced write and each fetch of a group without state. The
      // consumer gets that error.
      limit("org.apache.kafka.coordinator.share.ShareCoordinatorShard", Level.OFF);
      limit("kafka.server.share", Level.SEVERE); // it warns of each record's last delivery
      filter(GROUPS + "GroupMetadataManager", ServerLogging::omitWarningTrace);
      filter(GROUPS + "GroupCoordinatorService", new ShareGroupLogFilter());
      limitLinkClients();
    }
  }

  /**
   * Sets up logging for a development broker: only warnings and errors, since it prints its status
   * on standard output.
   */
  public static void dev() {
    install(level(Level.WARNING));
    limitLinkClients();
  }

  /**
   * While a link's source is down, Kafka's admin client logs up to a thousand lines a second.
   * LinkSync logs the cause once.
   */
  private static void limitLinkClients() {
    limit("org.apache.kafka.clients", Level.SEVERE);
  }

  /** Turns logging off by default, for commands that report their own errors. */
  public static void quiet() {
    install(level(Level.OFF));
  }

  private static void install(Level level) {
    System.setProperty("java.util.logging.manager", LastingLogManager.class.getName());
    LogManager manager = LogManager.getLogManager();
    manager.reset();
    Logger root = Logger.getLogger("");
    // If logging was installed before, reset() has kept the old handler, and a second handler would
    // duplicate each line.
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

  private static void filter(String name, Filter filter) {
    Logger logger = Logger.getLogger(name);
    logger.setFilter(filter);
    HELD.add(logger);
  }

  private static boolean omitWarningTrace(LogRecord line) {
    if (!line.getLevel().equals(Level.SEVERE)) {
      line.setThrown(null);
    }
    return true;
  }

  private static Level level(Level defaultLevel) {
    String requested = System.getProperty(LEVEL_PROPERTY, "").toUpperCase(Locale.ROOT);
    return switch (requested) {
      case "ERROR" -> Level.SEVERE;
      case "WARN" -> Level.WARNING;
      case "INFO" -> Level.INFO;
      case "DEBUG" -> Level.FINE;
      case "TRACE" -> Level.FINEST;
      default -> defaultLevel;
    };
  }

  /**
   * A log manager that keeps logging during shutdown. The JDK's own manager closes its handlers as
   * soon as the JVM starts to exit.
   */
  public static final class LastingLogManager extends LogManager {
    private volatile boolean installed;

    /** Instantiated by the JDK. */
    public LastingLogManager() {}

    @Override
    public void reset() {
      if (!installed) {
        super.reset();
      }
    }
  }
}
