package dev.tidemark.cli.node;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.env.Shortage;
import dev.tidemark.logdir.LogDirRejectedException;
import dev.tidemark.server.fs.FileOperationException;
import dev.tidemark.server.fs.LogDirLock;
import dev.tidemark.server.net.BindFailedException;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the brokers of this process from startup until a signal or a fatal error. */
public final class BrokerRun {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerRun.class);

  private final RunningNodes brokers;
  private final @Nullable EphemeralDirectory tempDir;
  private volatile int exitCode = ExitCodes.OK;

  private BrokerRun(RunningNodes brokers, @Nullable EphemeralDirectory tempDir) {
    this.brokers = brokers;
    this.tempDir = tempDir;
  }

  /**
   * Starts one broker and installs the shutdown hook for SIGTERM and SIGINT.
   *
   * @param formatIfEmpty whether to format an empty log directory
   * @param tempDir a directory to delete after shutdown; null to keep the data
   */
  public static BrokerRun start(
      Map<String, String> configs, boolean formatIfEmpty, @Nullable EphemeralDirectory tempDir)
      throws CommandException {
    FormatOptions format = formatIfEmpty ? FormatOptions.DEFAULTS : null;
    return start(List.of(new NodeStart(configs, format)), 1, tempDir);
  }

  /**
   * Starts the nodes of a cluster and installs the shutdown hook.
   *
   * @param voters how many of the first nodes are voters
   */
  public static BrokerRun start(
      List<NodeStart> nodes, int voters, @Nullable EphemeralDirectory tempDir)
      throws CommandException {
    try {
      BrokerRun run =
          new BrokerRun(
              new RunningNodes(nodes, ClusterStart.run(nodes, voters, tempDir), voters), tempDir);
      run.installShutdownHook();
      return run;
    } catch (InvalidConfigException | LogDirRejectedException | IllegalArgumentException e) {
      throw CommandException.failed(FailureText.of(e));
    } catch (IOException e) {
      throw isExiting(tempDir) ? interrupted(e) : failed(e, nodes.get(0).format() != null);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  /** Whether the JVM started to exit while the brokers were still starting. */
  private static boolean isExiting(@Nullable EphemeralDirectory tempDir) {
    return tempDir != null && tempDir.isExiting();
  }

  private static CommandException interrupted(Exception cause) {
    return CommandException.failed("the process was stopped before its brokers were ready", cause);
  }

  private void installShutdownHook() throws CommandException, IOException, InterruptedException {
    try {
      Runtime.getRuntime().addShutdownHook(new Thread(this::stop, "stop"));
    } catch (IllegalStateException e) {
      brokers.stop(); // the JVM is already exiting
      throw interrupted(e);
    }
    if (tempDir != null) {
      tempDir.transferToBrokers();
    }
  }

  /** Reports an I/O error during startup, with a remedy if one is known. */
  public static CommandException failed(IOException failure, boolean isDev) {
    return CommandException.failed(FailureText.of(failure) + remedy(failure, isDev));
  }

  /** Returns the text to append for the common errors, or an empty string. */
  private static String remedy(IOException failure, boolean isDev) {
    if (failure instanceof BindFailedException bind) {
      boolean isHttp = bind.listener().equals(SupportedConfigs.TIDEMARK_HTTP_LISTENER.name());
      boolean isRegistry =
          bind.listener().equals(SupportedConfigs.TIDEMARK_SCHEMAS_LISTENER.name());
      String option = isHttp ? " (--http-port)" : isRegistry ? " (--registry-port)" : " (--port)";
      return isDev ? option : ""; // the message already has a remedy
    }
    String options = isDev ? " with --data-dir, or --ephemeral for a temporary one" : "";
    if (failure instanceof LogDirLock.LockedException) {
      return options;
    }
    if (Shortage.DISK_SPACE.matches(failure.getMessage())) {
      return "; free some space on that volume";
    }
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof AccessDeniedException
          || (cause instanceof FileOperationException file && file.lacksPermission())) {
        return "; give this user write permission there, or choose another directory" + options;
      }
    }
    return "";
  }

  /** Describes the first node: its id, listeners and log directories. */
  String description() {
    return brokers.all().get(0).description();
  }

  /** The port of each broker's first listener. */
  public List<Integer> ports() {
    return brokers.all().stream().map(BrokerProcess::port).toList();
  }

  public RunningNodes nodes() {
    return brokers;
  }

  /**
   * Blocks until a node fails fatally, and returns the exit code. After a signal, the shutdown hook
   * ends the process instead.
   */
  public int awaitExit() throws CommandException {
    try {
      brokers.awaitFatalFailure();
      exitCode = ExitCodes.FAILURE;
      return exitCode;
    } catch (InterruptedException e) {
      return exitCode;
    }
  }

  /** Sets the exit code for a process that fails although its brokers run. */
  public void exitWith(int code) {
    exitCode = code;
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
      if (tempDir != null) {
        tempDir.delete();
      }
    }
    System.out.flush();
    System.err.flush();
    Runtime.getRuntime().halt(exitCode);
  }
}
