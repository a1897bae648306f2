package dev.tidemark.cli.common;

import java.io.IOException;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaFuture;
import picocli.CommandLine.Mixin;

/** A command that uses Kafka's admin client. */
public abstract class AdminCommand implements Callable<Integer> {
  private static final int TIMEOUT_SECONDS = 30;
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  @Mixin public BootstrapOptions bootstrap = new BootstrapOptions();

  @Override
  public final Integer call() throws CommandException, IOException, InterruptedException {
    validateArguments();
    Properties properties = bootstrap.clientProperties();
    properties.setProperty("default.api.timeout.ms", "" + TIMEOUT_SECONDS * 1000);
    Admin admin = Admin.create(properties);
    try {
      if (needsController()) {
        Controllers.requireActive(admin);
      }
      run(admin);
    } finally {
      admin.close(CLOSE_TIMEOUT);
    }
    return ExitCodes.OK;
  }

  /** Validates the arguments before any request is sent. */
  protected void validateArguments() throws CommandException {}

  /** Whether the command needs an active controller. */
  protected boolean needsController() {
    return false;
  }

  protected abstract void run(Admin admin)
      throws CommandException, IOException, InterruptedException;

  public static <T> T await(KafkaFuture<T> future) throws CommandException, InterruptedException {
    try {
      return future.get(TIMEOUT_SECONDS + 1L, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      Throwable cause = e.getCause();
      throw CommandException.failed(cause == null ? e : cause);
    } catch (TimeoutException e) {
      throw CommandException.failed(
          "the broker did not respond within " + TIMEOUT_SECONDS + " s; see its log");
    }
  }
}
