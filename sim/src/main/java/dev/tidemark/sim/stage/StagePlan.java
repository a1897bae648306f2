package dev.tidemark.sim.stage;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The setup of a {@link ReplicaStage}.
 *
 * @param seed the seed of all randomness
 * @param brokers the configs of each broker, starting with broker 1
 * @param controller the configs of the dedicated controller
 * @param topic the name of the topic, which has one partition
 * @param replicas the assigned brokers; the first is the initial leader
 * @param topicConfigs the topic's configs
 */
public record StagePlan(
    long seed,
    List<Map<String, String>> brokers,
    Map<String, String> controller,
    String topic,
    List<Integer> replicas,
    Map<String, String> topicConfigs) {

  /** A plan with the given number of brokers, each with a replica of the topic {@code events}. */
  public static StagePlan of(int brokers, int minIsr) {
    return new StagePlan(
        1,
        Collections.nCopies(brokers, Map.of()),
        Map.of(),
        "events",
        IntStream.rangeClosed(1, brokers).boxed().toList(),
        Map.of("min.insync.replicas", String.valueOf(minIsr)));
  }

  /** The configs of all nodes: first the brokers, then the controller. */
  List<Map<String, String>> nodes() {
    List<Map<String, String>> all = new ArrayList<>(brokers);
    all.replaceAll(HashMap::new);
    // Scenario files of earlier releases expect a leader to stop with its lease.
    all.forEach(broker -> broker.putIfAbsent("tidemark.leader.lease", "strict"));
    // They also count Fetch responses and their round trips.
    all.forEach(broker -> broker.putIfAbsent("tidemark.replica.fetch.max.in.flight", "1"));
    all.forEach(broker -> broker.putIfAbsent("tidemark.replica.fetch.buffer.bytes", "0"));
    if (all.size() == 1) {
      // A scenario cannot move the controller's clock, so a single broker's stands for the time.

      all.get(0).putIfAbsent("tidemark.clock.skew.max.ms", "0");
    }
    all.add(controller);
    return all;
  }
}
