package dev.tidemark.cli;

import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.logdir.LogDirRejectedException;
import dev.tidemark.server.BindFailure;
import dev.tidemark.server.BrokerProcess;
import dev.tidemark.server.FormatOptions;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the brokers of this process from startup until a signal or a fatal error. */
final class BrokerRun {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerRun.class);

  private final RunningNodes brokers;
  private final @Nullable EphemeralFolder deletedAtEnd;
  private volatile int exitCode = ExitCodes.OK;

  private BrokerRun(RunningNodes brokers, @Nullable EphemeralFolder deletedAtEnd) {
    this.brokers = brokers;
    this.deletedAtEnd = deletedAtEnd;
  }

  /**
 * Starts one broker and installs the shutdown hook for SIGTERM and SIGINT.
 *
 * @param formats whether to format an empty log directory
 * @param deletedAtEnd a directory to delete after shutdown; null to keep the data
 */
  static BrokerRun start(
      Map<String, String> settings, boolean formats, @Nullable EphemeralFolder deletedAtEnd)
      throws CommandFailure {
    FormatOptions format = formats ? FormatOptions.DEFAULTS : null;
    return start(List.of(new NodeStart(settings, format)), 1, deletedAtEnd);
  }

  /**
 * Starts the nodes of a cluster and installs the shutdown hook.
 *
 * @param voters how many of the first nodes are voters
 */
  static BrokerRun start(List<NodeStart> nodes, int voters, @Nullable EphemeralFolder deletedAtEnd)
      throws CommandFailure {
    try {
      BrokerRun run =
          new BrokerRun(
              new RunningNodes(nodes, ClusterStart.run(nodes, voters, deletedAtEnd), voters),
              deletedAtEnd);
      run.takeOverSignals();
      return run;
    } catch (InvalidConfigException | LogDirRejectedException | IllegalArgumentException e) {
      throw CommandFailure.failed(FailureText.of(e));
    } catch (IOException e) {
      throw isEnding(deletedAtEnd) ? interrupted(e) : failed(e, nodes.get(0).format() != null);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  /** Whether the JVM started to exit while the brokers were still starting. */
  private static boolean isEnding(@Nullable EphemeralFolder deletedAtEnd) {
    return deletedAtEnd != null && deletedAtEnd.isEnding();
  }

  private static CommandFailure interrupted(Exception cause) {
    return CommandFailure.failed(
        "the process was stopped before its brokers were ready", cause);
  }

  private void takeOverSignals() throws CommandFailure, IOException, InterruptedException {
    try {
      Runtime.getRuntime().addShutdownHook(new Thread(this::stop, "stop"));
    } catch (IllegalStateException e) {
      brokers.stop(); // the JVM is already exiting
      throw interrupted(e);
    }
    if (deletedAtEnd != null) {
      deletedAtEnd.leaveToBrokers();
    }
  }

  /** Reports an I/O error during startup, with a remedy if one is known. */
  static CommandFailure failed(IOException failure, boolean isDev) {
    return CommandFailure.failed(FailureText.of(failure) + remedy(failure, isDev));
  }

  /** Returns the text to append for the common errors, or an empty string. */
  private static String remedy(IOException failure, boolean isDev) {
    if (failure instanceof BindFailure) {
      String option =
          FailureText.of(failure).contains("tidemark.http.listener")
              ? " (--http-port)"
              : " (--port)";
      return isDev ? option : ""; // the message already has a remedy
    }
    String message = FailureText.of(failure);
    String options = isDev ? " with --data-dir, or --ephemeral for a temporary one" : "";
    if (message.endsWith("choose another folder")) {
      return options;
    }
    if (message.contains("No space left")) {
      return "; free some space on that volume";
    }
    if (message.contains("no permission")
        || message.contains("Permission denied")
        || message.contains("Read-only file system")) {
      return "; give this user write permission there, or choose another directory" + options;
    }
    return "";
  }

  /** Describes the first node: its id, listeners and log directories. */
  String description() {
    return brokers.all().get(0).description();
  }

  /** The port of each broker's first listener. */
  List<Integer> ports() {
    return brokers.all().stream().map(BrokerProcess::port).toList();
  }

  RunningNodes nodes() {
    return brokers;
  }

  /** Blocks until a node fails fatally, and returns the exit code. After a signal, the shutdown hook ends the process instead. */
  int awaitEnd() throws CommandFailure {
    try {
      brokers.awaitFatalFailure();
      exitCode = ExitCodes.FAILURE;
      return exitCode;
    } catch (InterruptedException e) {
      return exitCode;
    }
  }

  /** The shutdown hook. A clean shutdown exits with 0, whichever signal caused it. */
  private void stop() {
    try {
      brokers.stop();
      LOG.info("Tidemark stopped.");
    } catch (IOException | InterruptedException | RuntimeException e) {
      LOG.error("The broker did not stop cleanly.", e);
      exitCode = ExitCodes.FAILURE;
    } finally {
      if (deletedAtEnd != null) {
        deletedAtEnd.delete();
      }
    }
    System.out.flush();
    System.err.flush();
    Runtime.getRuntime().halt(exitCode);
  }
}
