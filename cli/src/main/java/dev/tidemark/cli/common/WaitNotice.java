package dev.tidemark.cli.common;

import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.Reachability;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Says on standard error why a command waits, if the cluster shows a cause before this is closed.
 */
public final class WaitNotice implements AutoCloseable {
  /**
   * A cause is due within 3 s, which must also hold the JVM's start, the choice of a bootstrap
   * server and the check's own timeout.
   */
  private static final long FIRST_CHECK_MS = 250;

  private static final long CHECK_INTERVAL_MS = 1_000;

  /** A consumer of an idle topic may wait for days. */
  private static final int MAX_CHECKS = 20;

  private final ScheduledExecutorService watcher = Executors.newSingleThreadScheduledExecutor();
  private final Callable<Optional<String>> check;
  private final Set<String> reported = new HashSet<>();
  private int checks;

  private WaitNotice(Callable<Optional<String>> check) {
    this.check = check;
  }

  /** Watches for nodes that do not respond. */
  public static WaitNotice start(ClusterCalls calls) {
    return start(() -> silence(calls));
  }

  static WaitNotice start(Callable<Optional<String>> check) {
    WaitNotice notice = new WaitNotice(check);
    var _ =
        notice.watcher.scheduleWithFixedDelay(
            notice::check, FIRST_CHECK_MS, CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
    return notice;
  }

  /** Names the nodes that do not respond; empty if all do. */
  public static Optional<String> silence(ClusterCalls calls) throws IOException {
    Reachability found = Reachability.probe(calls);
    List<String> causes = new ArrayList<>();
    if (!found.hasController()) {
      causes.add("no active controller responds");
    }
    if (!found.silent().isEmpty()) {
      causes.add(noResponse(found.silent()));
    }
    return causes.isEmpty() ? Optional.empty() : Optional.of(String.join(", and ", causes));
  }

  static String noResponse(List<Integer> brokers) {
    return Phrases.brokers(brokers) + (brokers.size() == 1 ? " does" : " do") + " not respond";
  }

  private void check() {
    try {
      check.call().ifPresent(this::report);
    } catch (Exception e) {
      report(FailureText.clause(e));
    }
    if (++checks == MAX_CHECKS) {
      close();
    }
  }

  /** Prints a cause, unless it has been printed. */
  private synchronized void report(String cause) {
    if (!watcher.isShutdown() && reported.add(cause)) {
      System.err.println("Waiting: " + cause + ".");
    }
  }

  @Override
  public synchronized void close() {
    var _ = watcher.shutdownNow();
  }

  /** Takes a survey, and says whom it waits for. */
  public static Survey survey(ClusterCalls calls) throws IOException {
    WaitNotice notice = start(calls);
    try (notice) {
      return Survey.take(calls);
    }
  }
}
