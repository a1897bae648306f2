package dev.tidemark.cli.common;

import static java.util.Objects.requireNonNull;

import dev.tidemark.server.call.Caller;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Chooses a bootstrap server. They are tried in order, but one that hangs does not hold up the
 * next.
 */
final class BootstrapChoice {
  /** The servers share this time, so that a long list does not delay the notice. */
  private static final long ALL_TRIED_WITHIN_MS = 400;

  private static final long NOTICE_MS = 1_000;

  private BootstrapChoice() {}

  static ServerAddress first(List<ServerAddress> addresses, Caller caller, ConnectionAdvice advice)
      throws CommandException {
    CompletableFuture<ServerAddress> chosen = new CompletableFuture<>();
    Map<ServerAddress, IOException> failures = new ConcurrentHashMap<>();
    List<CompletableFuture<?>> probes = new ArrayList<>();
    long headStartMs = ALL_TRIED_WITHIN_MS / addresses.size();
    for (int i = 0; i < addresses.size() && !chosen.isDone(); i++) {
      ServerAddress address = addresses.get(i);
      CompletableFuture<Boolean> probe =
          ClusterCalls.async(() -> {
            try {
              BootstrapProbe.check(address, caller, advice);
              return chosen.complete(address);
            } catch (IOException e) {
              failures.put(address, e);
              return false;
            } catch (CommandException | RuntimeException e) {
              return chosen.completeExceptionally(e);
            }
          });
      probes.add(probe);
      boolean _ = endsWithin(CompletableFuture.anyOf(probe, chosen), headStartMs);
    }
    CompletableFuture<Object> settled =
        CompletableFuture.anyOf(
            chosen, CompletableFuture.allOf(probes.toArray(CompletableFuture<?>[]::new)));
    if (!endsWithin(settled, NOTICE_MS)) {
      System.err.println("Waiting: no bootstrap server has responded yet.");
    }
    try {
      settled.join();
      if (chosen.isDone()) {
        return chosen.join();
      }
    } catch (CompletionException e) {
      throw e.getCause() instanceof CommandException known ? known : CommandException.failed(e);
    }
    throw noneResponds(addresses, failures, advice);
  }

  private static boolean endsWithin(CompletableFuture<?> future, long timeoutMs) {
    return future
        .handle((value, failure) -> true)
        .completeOnTimeout(false, timeoutMs, TimeUnit.MILLISECONDS)
        .join();
  }

  private static CommandException noneResponds(
      List<ServerAddress> addresses,
      Map<ServerAddress, IOException> failures,
      ConnectionAdvice advice) {
    String reasons =
        addresses.stream()
            .map(one -> one + " (" + FailureText.of(requireNonNull(failures.get(one))) + ")")
            .collect(Collectors.joining(", or at "));
    boolean listens =
        failures.values().stream()
            .anyMatch(one -> one instanceof ProtocolException || one instanceof EOFException);
    return CommandException.failed(
        listens
            ? "cannot use the server at " + reasons
            : "no broker responds at " + reasons + "; " + advice.whenDown());
  }
}
