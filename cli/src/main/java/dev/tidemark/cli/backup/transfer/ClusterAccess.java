package dev.tidemark.cli.backup.transfer;

import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicAuthorizationException;

/** The connections of a backup or restore to its cluster. */
public final class ClusterAccess implements AutoCloseable {
  private static final String SIDE = "the cluster";

  /** Enough to hide round trips and syncs. */
  private static final int WORKERS = 4;

  /** With many short tasks, round trips take nearly all of the time. */
  private static final int MAX_WORKERS_FOR_SHORT_TASKS = 24;

  private static final int SHORT_TASKS_PER_WORKER = 16;

  /** The largest batches of all workers together must fit into the default heap. */
  private static final int MAX_PARALLEL_BYTES = 32 << 20;

  /** Bounds the responses with all configs of each topic. */
  private static final int TOPICS_PER_REQUEST = 500;

  private final Map<String, String> configs = new HashMap<>();

  /** Kept from pass to pass, so that the one after a cut need not connect and authenticate. */
  private final Queue<Leaders> idle = new ConcurrentLinkedQueue<>();

  private final ConcurrentMap<String, Leaders.KnownTopic> knownLeaders = new ConcurrentHashMap<>();
  public final ClusterCalls calls;
  public final Admin admin;
  public final GroupOffsets groups;
  public final Retries retries;

  /** The work on one partition. */
  public interface Task {
    void run(Leaders leaders) throws IOException, ClusterException, InterruptedException;
  }

  public ClusterAccess(BootstrapOptions bootstrap, Duration timeout)
      throws CommandException, ClusterException, InterruptedException {
    Properties properties = bootstrap.clientProperties(new Properties());
    properties.forEach((key, value) -> configs.put(key.toString(), value.toString()));
    retries = new Retries(timeout);
    calls = connect(bootstrap, retries);
    admin = Admin.create(properties);
    groups = new GroupOffsets(admin, SIDE);
  }

  /**
   * Once the brokers are listed, they can stand in for the bootstrap server. Until then, the others
   * do.
   */
  private static ClusterCalls connect(BootstrapOptions bootstrap, Retries retries)
      throws CommandException, ClusterException, InterruptedException {
    ClusterCalls _ = bootstrap.calls(); // fails at once if none responds
    return retries.call(
        "list the brokers",
        () -> {
          try {
            ClusterCalls calls = bootstrap.calls();
            calls.brokers();
            return calls;
          } catch (CommandException e) {
            throw new IOException(e.getMessage());
          } catch (IOException e) {
            bootstrap.disconnect();
            throw e;
          }
        });
  }

  public Leaders newLeaders() {
    return new Leaders(calls, Caller.keepingConnections(configs), knownLeaders);
  }

  /** Without the internal topics. */
  public Set<String> topicNames() throws ClusterException, InterruptedException {
    return retries.call("list the topics", () -> new TreeSet<>(admin.listTopics().names().get()));
  }

  /** Describes those of the topics that exist. A denial is an error. */
  public SortedMap<String, TopicFacts> describe(Collection<String> names)
      throws IOException, InterruptedException {
    SortedMap<String, TopicFacts> topics = new TreeMap<>();
    for (List<String> some : inRequests(names)) {
      List<String> denials = new ArrayList<>();
      topics.putAll(TopicFacts.describe(admin, SIDE, some, denials::add));
      if (!denials.isEmpty()) {
        Set<String> denied = new TreeSet<>(some);
        denied.removeAll(topics.keySet());
        throw new IOException(new TopicAuthorizationException(denied));
      }
    }
    return topics;
  }

  public static List<AlterConfigOp> setting(Map<String, String> configs) {
    return configs.entrySet().stream()
        .map(one -> new ConfigEntry(one.getKey(), one.getValue()))
        .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET))
        .toList();
  }

  public void alter(Map<ConfigResource, List<AlterConfigOp>> changes)
      throws ClusterException, InterruptedException {
    for (var some :
        inRequests(changes.entrySet().stream().filter(one -> !one.getValue().isEmpty()).toList())) {
      Map<ConfigResource, Collection<AlterConfigOp>> request = new HashMap<>();
      some.forEach(one -> request.put(one.getKey(), one.getValue()));
      retries.call("change configs", () -> admin.incrementalAlterConfigs(request).all().get());
    }
  }

  /** Splits items into lists that fit into one admin request each. */
  public static <T> List<List<T>> inRequests(Collection<T> items) {
    List<T> all = List.copyOf(items);
    List<List<T>> lists = new ArrayList<>();
    for (int start = 0; start < all.size(); start += TOPICS_PER_REQUEST) {
      lists.add(all.subList(start, Math.min(all.size(), start + TOPICS_PER_REQUEST)));
    }
    return lists;
  }

  /**
   * Runs the tasks on a few threads. The first failure stops the others.
   *
   * @param maxMessageBytes that config of each topic
   */
  public void runAll(List<Task> tasks, Stream<String> maxMessageBytes)
      throws IOException, ClusterException, InterruptedException {
    run(tasks, WORKERS, maxMessageBytes);
  }

  /** Like {@link #runAll}, for tasks that move little and must end soon. */
  public void runShort(List<Task> tasks, Stream<String> maxMessageBytes)
      throws IOException, ClusterException, InterruptedException {
    int workers = Math.min(MAX_WORKERS_FOR_SHORT_TASKS, tasks.size() / SHORT_TASKS_PER_WORKER);
    run(tasks, Math.max(WORKERS, workers), maxMessageBytes);
  }

  private void run(List<Task> tasks, int maxWorkers, Stream<String> maxMessageBytes)
      throws IOException, ClusterException, InterruptedException {
    long batchBytes =
        maxMessageBytes.mapToLong(bytes -> Long.parseLong(bytes.strip())).reduce(1, Math::max);
    long workers = Math.max(1, Math.min(maxWorkers, MAX_PARALLEL_BYTES / batchBytes));
    Queue<Task> queue = new ConcurrentLinkedQueue<>(tasks);
    ExecutorService threads = Executors.newFixedThreadPool((int) workers);
    CompletionService<Boolean> results = new ExecutorCompletionService<>(threads);
    try {
      for (int i = 0; i < workers; i++) {
        var _ = results.submit(() -> drain(queue));
      }
      for (int i = 0; i < workers; i++) {
        results.take().get();
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      if (e.getCause() instanceof ClusterException failure) {
        throw failure;
      }
      throw new IllegalStateException(e.getCause());
    } finally {
      queue.clear();
      threads.shutdownNow();
      threads.awaitTermination(Leaders.TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }
  }

  private boolean drain(Queue<Task> queue)
      throws IOException, ClusterException, InterruptedException {
    Leaders leaders = Objects.requireNonNullElseGet(idle.poll(), this::newLeaders);
    try {
      for (Task task = queue.poll(); task != null; task = queue.poll()) {
        task.run(leaders);
      }
    } finally {
      idle.add(leaders);
    }
    return true;
  }

  @Override
  public void close() {
    idle.forEach(Leaders::close);
    admin.close(Duration.ZERO);
  }
}
