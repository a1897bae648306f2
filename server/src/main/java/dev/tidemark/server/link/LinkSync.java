package dev.tidemark.server.link;

import dev.tidemark.link.OffsetSync;
import dev.tidemark.link.SyncStatus;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.tls.CheckedEngineFactory;
import dev.tidemark.server.tls.TlsErrors;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread that keeps copying one link's topics, configs and group offsets. */
final class LinkSync {
  private static final Logger LOG = LoggerFactory.getLogger(LinkSync.class);
  private static final long OFFSET_POLL_MS = 500;
  private static final int CALL_TIMEOUT_MS = 10_000;

  /** Keeps a snapshot small when all topics have the same problem. */
  private static final int MAX_PROBLEMS = 10;

  private final String name;
  private final LinkSyncs.Node node;
  private final Thread thread;
  private final Semaphore changes = new Semaphore(0);
  private final long startedAtMs = LeaderReports.nowMs();
  private volatile LinkConfig link;
  private volatile List<String> problems = List.of();
  private volatile long offsetsReadAtMs = -1;

  // Only the thread uses these.
  private final OffsetSync rules = new OffsetSync();
  private @Nullable Session session;
  private int passes;

  // Each stays until the step that found it has succeeded.
  private List<String> passProblems = List.of();
  private List<String> topicProblems = List.of();
  private List<String> waitProblems = List.of();
  private List<String> commitProblems = List.of();

  /** The clients for one version of the link's file. */
  private final class Session {
    final LinkFile file;
    final Admin source;
    final Admin local;
    final AdminPool sourcePool;
    final AdminPool localPool;
    final OffsetCopy offsets;

    Session(LinkFile file, Admin source, Admin local, ClusterCalls calls) {
      this.file = file;
      this.source = source;
      this.local = local;
      this.sourcePool = new AdminPool(source, () -> admin(file.configs()));
      this.localPool = new AdminPool(local, () -> admin(node.clientConfigs()));
      this.offsets =
          new OffsetCopy(
              rules,
              new OffsetSites(
                  new GroupOffsets(sourcePool, TopicSync.SOURCE),
                  new GroupOffsets(localPool, TopicSync.LOCAL),
                  calls,
                  OffsetLedger.groupOf(name)));
    }
  }

  LinkSync(LinkConfig link, LinkSyncs.Node node) {
    this.name = link.name();
    this.link = link;
    this.node = node;
    this.thread = new Thread(this::run, "tidemark-link-" + name);
    thread.setDaemon(true);
    // Kafka loads classes through it, and under the testkit the default holds another Kafka
    // version.
    thread.setContextClassLoader(LinkSync.class.getClassLoader());
  }

  void start() {
    thread.start();
  }

  void onConfig(LinkConfig current) {
    if (!current.equals(link)) {
      link = current;
      changes.release();
    }
  }

  SyncStatus status() {
    long readAtMs = offsetsReadAtMs;
    return new SyncStatus(name, problems, readAtMs < 0 ? -1 : elapsedMs() - readAtMs);
  }

  private long elapsedMs() {
    return LeaderReports.nowMs() - startedAtMs;
  }

  private void run() {
    try {
      while (true) {
        LinkConfig current = link;
        long nextPassMs = elapsedMs() + current.syncIntervalMs();
        try {
          pass(current, nextPassMs);
          passProblems = List.of();
        } catch (IOException e) {
          String problem = String.valueOf(e.getMessage());
          if (e.getCause() instanceof AuthenticationException) {
            // The operator's own file may work, so this names the one that is in use.
            problem +=
                " Broker %d connects to the source with %s.properties in its tidemark.link.config.dir."
                    .formatted(node.id(), name);
            closeSession(); // new clients read a renewed certificate
          }
          passProblems = List.of(problem);
        } catch (InterruptException e) {
          return;
        } catch (RuntimeException e) {
          LOG.debug("[Link {}] A pass failed", name, e);
          passProblems = List.of("The sync failed: " + TlsErrors.rootMessage(e));
          closeSession();
        }
        report();
        if (changes.tryAcquire(nextPassMs - elapsedMs(), TimeUnit.MILLISECONDS)) {
          changes.drainPermits();
        }
      }
    } catch (InterruptedException e) {
      // The link is deleted, or another broker has taken over.
    } finally {
      boolean _ = Thread.interrupted();
      closeSession();
    }
  }

  private void pass(LinkConfig current, long untilMs) throws IOException, InterruptedException {
    Session clients = session();
    // A config's problem is found only by comparing that config.
    TopicSync topics =
        TopicSync.plan(
            current,
            clients.source,
            clients.local,
            topicProblems.isEmpty() ? OptionalInt.of(passes++) : OptionalInt.empty());
    topics.apply();
    if (!topics.newTopics().isEmpty()) {
      LOG.info("[Link {}] Mirroring {}", name, topics.newTopics());
      // Offsets must wait for the new mirrors too.
      topics = replan(current, clients, topics);
    }
    topicProblems = topics.problems();
    report();
    try {
      copyOffsets(current, clients.offsets, topics.mirrors(), untilMs);
    } catch (IOException e) {
      if (e.getCause() instanceof AuthenticationException) {
        throw e;
      }
      commitProblems = List.of(String.valueOf(e.getMessage()));
    }
  }

  private static TopicSync replan(LinkConfig current, Session clients, TopicSync applied)
      throws IOException, InterruptedException {
    TopicSync next = TopicSync.plan(current, clients.source, clients.local);
    applied.problems().stream()
        .filter(one -> !next.problems().contains(one))
        .forEach(next.problems()::add);
    return next;
  }

  private void copyOffsets(
      LinkConfig current, OffsetCopy copy, List<TopicFacts> mirrors, long untilMs)
      throws IOException, InterruptedException {
    OffsetCopy.Due due = copy.poll(current, mirrors);
    // After a slow read, the offsets must not age for another comparison of the topics.
    long deadlineMs = Math.max(untilMs, elapsedMs() + current.syncIntervalMs() / 2);
    while (due == null
        && elapsedMs() + OFFSET_POLL_MS < deadlineMs
        && changes.availablePermits() == 0) {
      Thread.sleep(OFFSET_POLL_MS);
      due = copy.poll(current, mirrors);
    }
    waitProblems =
        Stream.concat(copy.delays().stream(), copy.transactionProblems().stream()).toList();
    if (due == null) {
      return;
    }
    OffsetChanges offsets = due.changes();
    List<IOException> failures = new ArrayList<>();
    boolean areCommitted = true;
    if (offsets != null) {
      offsets.apply();
      offsets.ledger().retain(mirrors.stream().map(TopicFacts::name).collect(Collectors.toSet()));
      failures.addAll(offsets.failures().values());
      failures.removeIf(GroupOffsets::isActive); // its members have just joined
      areCommitted = failures.isEmpty();
      failures.addAll(offsets.ledger().failures());
    }
    commitProblems = failures.stream().map(one -> String.valueOf(one.getMessage())).toList();
    if (areCommitted && copy.delays().isEmpty() && !due.isPartial()) {
      offsetsReadAtMs =
          rules.offsets().isEmpty() ? -1 : Math.max(offsetsReadAtMs, due.readAtMs() - startedAtMs);
    }
  }

  private Session session() throws IOException {
    LinkFile file = LinkFile.read(node.configDir(), name);
    if (session == null || !session.file.configs().equals(file.configs())) {
      closeSession();
      Admin source = admin(file.configs());
      try {
        session = new Session(file, source, admin(node.clientConfigs()), node.calls());
      } catch (RuntimeException e) {
        source.close(Duration.ZERO);
        throw e;
      }
    }
    return session;
  }

  private Admin admin(Map<String, String> connection) {
    Map<String, Object> configs = new HashMap<>(connection);
    CheckedEngineFactory.addTo(configs);
    configs.putIfAbsent(AdminClientConfig.CLIENT_ID_CONFIG, "tidemark-link-" + name);
    configs.put(AdminClientConfig.ENABLE_METRICS_PUSH_CONFIG, false);
    configs.put(AdminClientConfig.METRIC_REPORTER_CLASSES_CONFIG, "");
    configs.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, CALL_TIMEOUT_MS / 2);
    configs.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, CALL_TIMEOUT_MS);
    return Admin.create(configs);
  }

  private void closeSession() {
    if (session != null) {
      session.sourcePool.close();
      session.localPool.close();
      session.source.close(Duration.ZERO);
      session.local.close(Duration.ZERO);
      session = null;
    }
  }

  private void report() {
    List<String> kept =
        Stream.of(passProblems, topicProblems, waitProblems, commitProblems)
            .flatMap(List::stream)
            .limit(MAX_PROBLEMS)
            .toList();
    kept.stream()
        .filter(one -> !problems.contains(one))
        .forEach(one -> LOG.warn("[Link {}] {}", name, one));
    problems = kept;
  }

  /** Does not wait. A request that is under way may still take effect. */
  void stop() {
    thread.interrupt();
  }
}
