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

/** One or several brokers from their start to the signal that ends them. */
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
   * Starts a broker and takes over SIGTERM and SIGINT.
   *
   * @param formats whether an empty data folder is formatted
   * @param deletedAtEnd a folder that goes with the broker; null if its data stay
   */
  static BrokerRun start(
      Map<String, String> settings, boolean formats, @Nullable EphemeralFolder deletedAtEnd)
      throws CommandFailure {
    FormatOptions format = formats ? FormatOptions.DEFAULTS : null;
    return start(List.of(new NodeStart(settings, format)), 1, deletedAtEnd);
  }

  /**
   * The same for the nodes of a cluster.
   *
   * @param voters how many of the first nodes vote as controllers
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

  /** The process was told to end, while the brokers still started. */
  private static boolean isEnding(@Nullable EphemeralFolder deletedAtEnd) {
    return deletedAtEnd != null && deletedAtEnd.isEnding();
  }

  private static CommandFailure interrupted(Exception cause) {
    return CommandFailure.failed(
        "the process was told to end before its brokers were ready", cause);
  }

  private void takeOverSignals() throws CommandFailure, IOException, InterruptedException {
    try {
      Runtime.getRuntime().addShutdownHook(new Thread(this::stop, "stop"));
    } catch (IllegalStateException e) {
      brokers.stop(); // the signal came first
      throw interrupted(e);
    }
    if (deletedAtEnd != null) {
      deletedAtEnd.leaveToBrokers();
    }
  }

  /** What the machine refused, and what helps. */
  static CommandFailure failed(IOException failure, boolean isDev) {
    return CommandFailure.failed(FailureText.of(failure) + remedy(failure, isDev));
  }

  /** The usual reasons that the file system gives, and what helps. */
  private static String remedy(IOException failure, boolean isDev) {
    if (failure instanceof BindFailure) {
      String option =
          FailureText.of(failure).contains("tidemark.http.listener")
              ? " (--http-port)"
              : " (--port)";
      return isDev ? option : ""; // it says itself what helps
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
      return "; give this user the right to write there, or choose another folder" + options;
    }
    return "";
  }

  /** Which node this is, where it listens and where its data are. */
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

  /** Waits until the process is told to stop and the brokers have stopped. */
  int awaitEnd() throws CommandFailure {
    try {
      brokers.awaitFatalFailure();
      exitCode = ExitCodes.FAILURE;
      return exitCode;
    } catch (InterruptedException e) {
      return exitCode;
    }
  }

  /** The end of the process: a clean stop counts as success whatever signal asked for it. */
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
