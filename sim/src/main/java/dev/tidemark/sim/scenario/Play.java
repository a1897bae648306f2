package dev.tidemark.sim.scenario;

import dev.tidemark.sim.stage.BackgroundWrites;
import dev.tidemark.sim.stage.Errand;
import dev.tidemark.sim.stage.LostTail;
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
final class Play {
  /** The poll interval of {@code wait until}. */
  static final long LOOK_MS = 50;

  /** The timeout of {@code wait until}. */
  static final long PATIENCE_MS = 120_000;

  private static final String DONE = "NONE";

  private final List<Map<String, String>> brokers = new ArrayList<>();
  private final Map<String, String> controller = new TreeMap<>();
  private final Map<String, Write> writes = new LinkedHashMap<>();
  private final List<String> toldWrites = new ArrayList<>();
  private final Map<Integer, Integer> toldTails = new TreeMap<>();
  private long seed = 1;
  private @Nullable ReplicaStage stage;
  private final Map<Integer, Integer> sequences = new TreeMap<>();
  private @Nullable Errand errand;
  private @Nullable BackgroundWrites backgroundWrites;
  private final ContractClient contracts = new ContractClient();
  private final Map<String, TransactionClient> producers = new TreeMap<>();
  private boolean toldErrand;

  // --- cluster ---

  /** Adds brokers, which are numbered from 1. */
  void addBrokers(List<Integer> ids, Map<String, String> settings) {
    if (stage != null) {
      throw new Mistake("brokers come before the topic");
    }
    for (int id : ids) {
      if (id != brokers.size() + 1) {
        throw new Mistake(
            "brokers are numbered from 1 on: the next one is " + (brokers.size() + 1));
      }
      brokers.add(settings);
    }
  }

  void setSeed(long drawn) {
    seed = drawn;
  }

  void setController(Map<String, String> settings) {
    controller.putAll(settings);
  }

  void raise(String topic, List<Integer> replicas, Map<String, String> settings)
      throws IOException {
    if (stage != null) {
      throw new Mistake("a story has one topic");
    }
    checkBrokers(replicas);
    try {
      stage = new ReplicaStage(new StagePlan(seed, brokers, controller, topic, replicas, settings));
    } catch (IllegalArgumentException e) {
      throw new Mistake(String.valueOf(e.getMessage()));
    }
  }

  ReplicaStage stage() {
    ReplicaStage there = stage;
    if (there == null) {
      throw new Mistake(
          "there is no topic yet; begin with 'brokers 1, 2' and 'topic events on 1, 2'");
    }
    return there;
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
    for (int id : ids) {
      if (id < 1 || id > brokers.size()) {
        throw new Mistake("there is no broker " + id + ", but 1 to " + brokers.size());
      }
    }
  }

  // --- clients ---

  /** A write is identified by its first record. */
  void note(String record, Write write) {
    writes.put(record, write);
    toldWrites.remove(record);
  }

  void note(BackgroundWrites started) {
    backgroundWrites = started;
  }

  void note(String name, TransactionClient producer) {
    producers.put(name, producer);
  }

  TransactionClient producer(String name) {
    TransactionClient producer = producers.get(name);
    if (producer == null) {
      throw new Mistake(
          "there is no producer %s; say 'producer %s starts' first".formatted(name, name));
    }
    return producer;
  }

  ContractClient contracts() {
    return contracts;
  }

  BackgroundWrites backgroundWrites() {
    if (backgroundWrites == null) {
      throw new Mistake(
          "there are no background writes; say 'send 100 background writes to 1' first");
    }
    return backgroundWrites;
  }

  Write write(String record) {
    Write write = writes.get(record);
    if (write == null) {
      throw new Mistake(
          "no batch was produced that begins with '" + record + "', but " + writes.keySet());
    }
    return write;
  }

  static String outcome(Write write) {
    if (write.isPending()) {
      return "pending";
    }
    if (!write.isAnswered()) {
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
  void note(Errand asked) {
    errand = asked;
    toldErrand = false;
    stage().settle();
  }

  /** The outcome of the last admin request. */
  String answer() {
    Errand last = errand;
    if (last == null) {
      throw new Mistake("no operator has asked for anything yet");
    }
    return last.outcome();
  }

  // --- events ---

  /** Returns the events since the last call that a picture does not show. */
  List<String> takeNews() throws IOException {
    List<String> news = new ArrayList<>();
    writes.forEach(
        (record, write) -> {
          if (!write.isPending() && !toldWrites.contains(record)) {
            toldWrites.add(record);
            news.add(record + " is " + outcome(write));
          }
        });
    if (errand != null && !toldErrand && !answer().equals("pending")) {
      toldErrand = true;
      if (!answer().equals(DONE)) {
        news.add("the answer is " + answer());
      }
    }
    for (int id = 1; hasStage() && id <= brokers.size(); id++) {
      List<LostTail> tails = stage().lostTails(id);
      for (LostTail tail : tails.subList(toldTails.getOrDefault(id, 0), tails.size())) {
        news.add("broker " + id + " cuts off " + lost(tail));
      }
      toldTails.put(id, tails.size());
    }
    return news;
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
