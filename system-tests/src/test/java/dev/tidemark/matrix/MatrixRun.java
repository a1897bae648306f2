package dev.tidemark.matrix;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.matrix.Results.Cell;
import dev.tidemark.testing.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/**
 * The applications on one cluster. They read the logs, and then go through the faults together.
 * Their problems become {@link Results}, so that one client does not hide another's.
 */
final class MatrixRun implements AutoCloseable {
  private final Cluster cluster;
  private final Logs logs;
  private final Selection selection;
  private final Results results;
  private final List<Application> applications = new ArrayList<>();

  /** Those that have not got stuck or exited. */
  private final List<Application> active = new ArrayList<>();

  private final Traffic traffic;

  /** In the order that {@link Fault} describes. */
  private final List<Integer> nodes;

  private interface Condition {
    boolean holdsFor(Application application) throws Exception;
  }

  MatrixRun(Cluster cluster, Logs logs, Selection selection, Results results, Path output)
      throws Exception {
    this.cluster = cluster;
    this.logs = logs;
    this.selection = selection;
    this.results = results;
    this.nodes = cluster.controllerLast();
    String servers = nodes.stream().map(cluster.links()::clients).collect(joining(","));
    Map<Integer, List<Integer>> replicas = new HashMap<>();
    Traffic.PARTITIONS.forEach(index -> replicas.put(index, Cluster.replicasLedBy(index + 1)));
    Map<Client, ProcessBuilder> drivers = new EnumMap<>(Client.class);
    for (Client client : selection.clients()) {
      cluster.admin().createTopics(List.of(new NewTopic(client.topic(), replicas))).all().get();
      drivers.put(client, client.driver());
    }
    for (var driver : drivers.entrySet()) {
      Client client = driver.getKey();
      Path errors = output.resolve(client.name() + ".log");
      applications.add(
          new Application(client, driver.getValue(), servers, selection.topics(), errors));
    }
    active.addAll(applications);
    traffic = new Traffic(applications);
  }

  Traffic traffic() {
    return traffic;
  }

  void readLogs() throws Exception {
    logs.requireSeveralEpochs();
    awaitOrGiveUp(this::hasFinishedLogs);
    for (Application application : applications) {
      Client client = application.client();
      assertThat(application.version()).as("the version of " + client).startsWith(client.version());
      selection
          .logs()
          .forEach(log -> results.add(new Cell(client, log), problemIn(application, log)));
    }
  }

  void goThroughFaults() throws Exception {
    applications.stream().filter(one -> !active.contains(one)).forEach(Application::close);
    traffic.setPaused(false);
    settle();
    for (Fault fault : selection.faults()) {
      goThrough(fault);
    }
    traffic.setPaused(true);
  }

  private void goThrough(Fault fault) throws Exception {
    List<OwnTopic> ownTopics = new ArrayList<>();
    for (Application application : active) {
      ownTopics.add(new OwnTopic(application, committed(application)));
    }
    fault.inject(cluster, nodes, traffic);
    awaitResumption(fault);
    fault.repair(cluster, nodes);
    settle();
    logs.appendTails();
    for (OwnTopic topic : ownTopics) {
      topic.inspect(cluster);
    }
    awaitOrGiveUp(application ->
        hasFinishedLogs(application)
            && ownTopics.stream()
                .filter(topic -> topic.application().equals(application))
                .allMatch(OwnTopic::isRead));
    for (OwnTopic topic : ownTopics) {
      Application application = topic.application();
      Cell cell = new Cell(application.client(), fault);
      results.add(cell, topic.problem());
      for (Log log : selection.logs()) {
        if (results.problemOf(new Cell(application.client(), log)).isEmpty()) {
          results.add(cell, problemIn(application, log));
        }
      }
    }
    for (Application application : Problem.without(applications, active)) {
      results.add(new Cell(application.client(), fault), Optional.of(givenUp(application)));
    }
  }

  private void awaitResumption(Fault fault) throws Exception {
    Traffic.Mark mark = traffic.mark();
    Predicate<Application> resumed = application -> Resumption.of(application, mark).isComplete();
    // The time limit starts again with the first client, so that the nodes' startup does not count.
    List<Application> late = await(_ -> active.stream().anyMatch(resumed));
    if (active.stream().anyMatch(resumed)) {
      late = await(resumed::test);
    }
    for (Application application : active) {
      Cell cell = new Cell(application.client(), fault);
      results.add(cell, Resumption.of(application, mark));
      String summary =
          Resumption.isAcknowledged(application, mark) ? "reads nothing" : "writes nothing";
      results.add(
          cell,
          late.contains(application)
              ? Optional.of(new Problem(summary, "before the repair"))
              : Optional.empty());
    }
  }

  /**
   * Moves the leaders to the first node, and waits until each group has committed a later record.
   * Before that, a consumer may have yet to notice that its session has expired.
   */
  private void settle() throws Exception {
    List<String> topics = new ArrayList<>(logs.topics());
    topics.add(Topic.GROUP_METADATA_TOPIC_NAME);
    cluster.lead(nodes.getFirst(), topics);
    Traffic.Mark mark = traffic.mark();
    awaitOrGiveUp(application -> {
      if (!Resumption.of(application, mark).isComplete()) {
        return false;
      }
      String topic = application.client().topic();
      Map<TopicPartition, Long> committed = committed(application);
      return application.entries(topic).stream()
          .filter(entry -> mark.covers(entry.key(), entry.partition()))
          .anyMatch(entry -> entry.isBelow(committed, topic));
    });
  }

  private boolean hasFinishedLogs(Application application) throws Exception {
    for (Log log : selection.logs()) {
      if (!application.entries(log.topic()).contains(logs.writer(log).last())) {
        return false;
      }
    }
    Map<TopicPartition, Long> committed = committed(application);
    return selection.logs().stream()
        .allMatch(log -> logs.writer(log).last().isBelow(committed, log.topic()));
  }

  private Optional<Problem> problemIn(Application application, Log log) {
    boolean readCommitted = application.client().has(Client.Default.READ_COMMITTED);
    return Problem.inReading(
            application.entries(log.topic()), logs.writer(log).expected(readCommitted))
        .map(problem ->
            application.isRunning()
                ? new Problem(problem.summary(), log.topic() + ": " + problem.detail())
                : givenUp(application));
  }

  private static Problem givenUp(Application application) {
    return new Problem(application.isRunning() ? "is stuck" : "has exited", "here or earlier");
  }

  private Map<TopicPartition, Long> committed(Application application)
      throws InterruptedException, ExecutionException {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    cluster
        .admin()
        .listConsumerGroupOffsets(application.client().topic())
        .partitionsToOffsetAndMetadata()
        .get()
        .forEach((partition, commit) -> offsets.put(partition, commit.offset()));
    return offsets;
  }

  /** An application that fails here would also fail each later wait. */
  private void awaitOrGiveUp(Condition condition) throws Exception {
    active.removeAll(await(condition));
  }

  /**
   * Returns the active applications that have exited or timed out without meeting the condition.
   */
  private List<Application> await(Condition condition) throws Exception {
    List<Application> pending = new ArrayList<>(active);
    try {
      Await.until(
          "the applications",
          () -> {
            for (Application application : List.copyOf(pending)) {
              if (condition.holdsFor(application)) {
                pending.remove(application);
              }
            }
            return pending.stream().noneMatch(Application::isRunning);
          });
    } catch (AssertionError timeout) {
      IO.println(timeout.getMessage() + ": " + pending.stream().map(Application::client).toList());
    }
    return pending;
  }

  @Override
  public void close() {
    traffic.close();
    applications.forEach(Application::close);
  }
}
