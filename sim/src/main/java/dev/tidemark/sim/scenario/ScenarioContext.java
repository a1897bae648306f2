package dev.tidemark.sim.scenario;

import dev.tidemark.link.OffsetSync;
import dev.tidemark.sim.stage.BackgroundWrites;
import dev.tidemark.sim.stage.LinkedStages;
import dev.tidemark.sim.stage.LostTail;
import dev.tidemark.sim.stage.PendingCall;
import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.StagePlan;
import dev.tidemark.sim.stage.TransactionClient;
import dev.tidemark.sim.stage.Write;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The state of a running scenario: its cluster, and the requests that its clients have sent. */
final class ScenarioContext {
  /** The poll interval of {@code wait until}. */
  static final long POLL_INTERVAL_MS = 50;

  /** The timeout of {@code wait until}. */
  static final long WAIT_TIMEOUT_MS = 120_000;

  private static final String DONE = "NONE";

  private final List<Map<String, String>> brokers = new ArrayList<>();
  private final Map<String, String> controller = new TreeMap<>();
  private final Map<String, Write> writes = new LinkedHashMap<>();
  private final List<String> reportedWrites = new ArrayList<>();
  private final Map<String, Integer> reportedTails = new TreeMap<>();
  private long seed = 1;
  private @Nullable ReplicaStage stage;
  private @Nullable LinkedStages linked;
  private final OffsetSync offsetSync = new OffsetSync();
  private final Map<Integer, Integer> sequences = new TreeMap<>();
  private @Nullable PendingCall lastCall;
  private @Nullable BackgroundWrites backgroundWrites;
  private final ContractClient contracts = new ContractClient();
  private final Map<String, TransactionClient> producers = new TreeMap<>();
  private boolean reportedCall;

  // --- cluster ---

  /** Adds brokers, which are numbered from 1. */
  void addBrokers(List<Integer> ids, Map<String, String> configs) {
    if (stage != null) {
      throw new InvalidScenarioException("brokers come before the topic");
    }
    for (int id : ids) {
      if (id != brokers.size() + 1) {
        throw new InvalidScenarioException(
            "brokers are numbered consecutively from 1; the next one is " + (brokers.size() + 1));
      }
      brokers.add(configs);
    }
  }

  void setSeed(long drawn) {
    seed = drawn;
  }

  void setController(Map<String, String> configs) {
    controller.putAll(configs);
  }

  void createStage(String topic, List<Integer> replicas, Map<String, String> configs)
      throws IOException {
    if (stage != null) {
      throw new InvalidScenarioException("a scenario has only one topic");
    }
    checkBrokers(replicas);
    try {
      stage = new ReplicaStage(new StagePlan(seed, brokers, controller, topic, replicas, configs));
    } catch (IllegalArgumentException e) {
      throw new InvalidScenarioException(String.valueOf(e.getMessage()));
    }
  }

  ReplicaStage stage() {
    ReplicaStage current = stage;
    if (current == null) {
      throw new InvalidScenarioException(
          "there is no topic yet; begin with 'brokers 1, 2' and 'topic events on 1, 2'");
    }
    return current;
  }

  void createMirror(List<Integer> replicas, Map<String, String> linkConfigs) throws IOException {
    if (linked != null) {
      throw new InvalidScenarioException("a scenario has only one mirror");
    }
    if (replicas.stream().anyMatch(id -> id < 1 || id > replicas.size())) {
      throw new InvalidScenarioException(
          "the brokers in the west are numbered consecutively from 1");
    }
    try {
      linked = new LinkedStages(stage(), replicas, linkConfigs);
    } catch (IllegalArgumentException e) {
      throw new InvalidScenarioException(String.valueOf(e.getMessage()));
    }
  }

  LinkedStages linked() {
    LinkedStages current = linked;
    if (current == null) {
      throw new InvalidScenarioException(
          "there is no second cluster yet; add 'mirror the topic to 1, 2 in the west' first");
    }
    return current;
  }

  /** Makes the next steps act on this cluster. */
  void switchTo(ReplicaStage next) {
    stage = next;
  }

  OffsetSync offsetSync() {
    return offsetSync;
  }

  /** The clusters by name; without a second one, the only name is empty. */
  Map<String, ReplicaStage> stages() {
    if (linked == null) {
      return stage == null ? Map.of() : Map.of("", stage);
    }
    return new TreeMap<>(Map.of("east", linked.east, "west", linked.west));
  }

  boolean hasStage() {
    return stage != null;
  }

  int broker(int id) {
    checkBrokers(List.of(id));
    return id;
  }

  List<Integer> brokers(List<Integer> ids) {
    checkBrokers(ids);
    return ids;
  }

  private void checkBrokers(List<Integer> ids) {
    int count = stage == null ? brokers.size() : stage.brokers();
    for (int id : ids) {
      if (id < 1 || id > count) {
        throw new InvalidScenarioException(
            "there is no broker " + id + "; the brokers are 1 to " + count);
      }
    }
  }

  // --- clients ---

  /** Tracks a write under the name of its first record. */
  void track(String record, Write write) {
    writes.put(record, write);
    reportedWrites.remove(record);
  }

  void track(BackgroundWrites started) {
    backgroundWrites = started;
  }

  void track(String name, TransactionClient producer) {
    producers.put(name, producer);
  }

  TransactionClient producer(String name) {
    TransactionClient producer = producers.get(name);
    if (producer == null) {
      throw new InvalidScenarioException(
          "there is no producer %s; add 'producer %s starts' first".formatted(name, name));
    }
    return producer;
  }

  ContractClient contracts() {
    return contracts;
  }

  BackgroundWrites backgroundWrites() {
    if (backgroundWrites == null) {
      throw new InvalidScenarioException(
          "there are no background writes; add 'send 100 background writes to 1' first");
    }
    return backgroundWrites;
  }

  Write write(String record) {
    Write write = writes.get(record);
    if (write == null) {
      throw new InvalidScenarioException(
          "no produced batch begins with '" + record + "'; use one of " + writes.keySet());
    }
    return write;
  }

  static String outcome(Write write) {
    if (write.isPending()) {
      return "pending";
    }
    if (!write.hasResponse()) {
      return "unanswered";
    }
    return write.error() == Errors.NONE
        ? "acknowledged at " + write.offset()
        : "refused with " + write.error();
  }

  /** Returns a producer's next sequence number, and advances it by {@code records}. */
  int takeSequence(int producer, int records) {
    return sequences.merge(producer, records, Integer::sum) - records;
  }

  void setSequence(int producer, int next) {
    sequences.put(producer, next);
  }

  // --- operators ---

  /** Tracks an admin request, and gives it a moment to complete. */
  void track(PendingCall call) {
    lastCall = call;
    reportedCall = false;
    stage().settle();
  }

  /** The outcome of the last admin request. */
  String lastOutcome() {
    PendingCall last = lastCall;
    if (last == null) {
      throw new InvalidScenarioException("there has been no administrative step yet");
    }
    return last.outcome();
  }

  // --- events ---

  /** Returns the events since the last call that a picture does not show. */
  List<String> takeEvents() throws IOException {
    List<String> events = new ArrayList<>();
    writes.forEach((record, write) -> {
      if (!write.isPending() && !reportedWrites.contains(record)) {
        reportedWrites.add(record);
        events.add(record + " is " + outcome(write));
      }
    });
    if (lastCall != null && !reportedCall && !lastOutcome().equals("pending")) {
      reportedCall = true;
      if (!lastOutcome().equals(DONE)) {
        events.add("the answer is " + lastOutcome());
      }
    }
    for (Map.Entry<String, ReplicaStage> one : stages().entrySet()) {
      for (int id = 1; id <= one.getValue().brokers(); id++) {
        String broker = "broker " + id + (one.getKey().isEmpty() ? "" : " in the " + one.getKey());
        String key = one.getValue().host(id);
        List<LostTail> tails = one.getValue().lostTails(id);
        for (LostTail tail : tails.subList(reportedTails.getOrDefault(key, 0), tails.size())) {
          events.add(broker + " cuts off " + lost(tail));
        }
        reportedTails.put(key, tails.size());
      }
    }
    return events;
  }

  private static String lost(LostTail tail) {
    return "%s: %s%s"
        .formatted(
            tail.firstOffset() == tail.lastOffset()
                ? "offset " + tail.firstOffset()
                : "offsets " + tail.firstOffset() + " to " + tail.lastOffset(),
            StateConditions.text(tail.records()),
            tail.belowHighWatermark() > 0
                ? ", of which " + tail.belowHighWatermark() + " had been committed"
                : "");
  }
}
