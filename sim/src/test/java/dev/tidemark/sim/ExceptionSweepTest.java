package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.ContainedException;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Throws at one call site after another while a leader with several shards serves the data path.
 * Seeds pick such sites at random, and need thousands of runs to reach them all.
 */
@Tag("slow")
@Tag("sweeps")
class ExceptionSweepTest {
  private static final List<String> TOPICS = List.of("a", "b", "c", "d");

  @ParameterizedTest
  @CsvSource({
    "CLOCK, false",
    "TIMER, false",
    "EXECUTE, false",
    "BACKGROUND, false",
    "FILE, false",
    "SEND, false",
    "FILE, true"
  })
  void aNodeThatHasCaughtAnExceptionServesAndLeaksNothing(PortCall call, boolean inBackground)
      throws IOException {
    sweep(call, inBackground, false);
  }

  @ParameterizedTest
  @EnumSource(names = {"TIMER", "EXECUTE"})
  void theSameHoldsWithoutALease(PortCall call) throws IOException {
    sweep(call, false, true);
  }

  private static void sweep(PortCall call, boolean inBackground, boolean withoutLease)
      throws IOException {
    List<String> faults = new ArrayList<>();
    int sites = 0;
    while (throwAt(call, inBackground, withoutLease, sites, faults)) {
      sites++;
    }

    System.out.println(call + ": " + sites + " sites");
    assertThat(sites).isPositive();
    assertThat(String.join("\n", faults)).isEmpty();
  }

  /** Returns false if the workload has fewer call sites. */
  private static boolean throwAt(
      PortCall call, boolean inBackground, boolean withoutLease, int site, List<String> faults)
      throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 2);
    ClusterNode leader = cluster.broker(1);
    leader.kill();
    leader.drawShards(() -> 2);
    leader.start();
    cluster.await(leader::isReady);
    TOPICS.forEach(topic ->
        cluster.create(topic, List.of(1, 2), "flush.messages", topic.equals("d") ? "1" : "1000"));
    cluster.produceAll(1, "a", "w");
    cluster.produceAll(1, "b", "w");
    ClusterNode controller = cluster.broker(3);
    if (withoutLease) {
      controller.stallMetadata(true);
      cluster.await(() -> !leader.insight().mayServe());
    }
    List<RuntimeException> uncaught = new ArrayList<>();
    ExceptionTrap trap = new ExceptionTrap(call, inBackground, leader.dataShards()::contains, site);
    leader.machine().setTrap(trap, (shard, failure) -> uncaught.add(failure));

    List<ClusterDriver.Exchange> requests = runWorkload(cluster);
    if (trap.thrown() == null) {
      return false;
    }
    controller.stallMetadata(false);
    cluster.runForMs(8_000);

    // After any other exception the node reports that it needs a restart.
    if (uncaught.stream().allMatch(ContainedException.class::isInstance)) {
      String fault = faultOf(cluster, requests);
      if (fault != null) {
        faults.add(fault + ": " + trap.thrown().getMessage());
      }
    }
    return true;
  }

  private static List<ClusterDriver.Exchange> runWorkload(ClusterDriver cluster) {
    List<ClusterDriver.Exchange> requests = new ArrayList<>();
    for (int offset = 0; offset <= 1; offset++) { // the second ones wait
      requests.add(cluster.fetch(1, "a", offset, 20, ""));
      requests.add(cluster.fetch(1, "b", offset, 20, ""));
    }
    requests.add(
        cluster.send(1, ApiKeys.LIST_OFFSETS, (short) 7, timestampSearch("b"), response -> ""));
    for (String topic : TOPICS) {
      requests.add(cluster.produce(1, topic, -1, 1_000, "x", "y"));
    }
    requests.add(fetchAll(cluster, 500, 10_000)); // waits for those writes
    cluster.runForMs(200);
    requests.add(fetchAll(cluster, 1, 220)); // too small for all, so a part is read again
    requests.add(fetchAll(cluster, 5_000, 10_000)); // times out
    requests.add(
        cluster.send(
            1,
            ApiKeys.DELETE_RECORDS,
            (short) 2,
            AdminRequests.deleteRecords("a", 0, 1).setTimeoutMs(1_000),
            response -> ""));
    cluster.runForMs(200);
    return requests;
  }

  private static ClusterDriver.Exchange fetchAll(
      ClusterDriver cluster, int minBytes, int maxBytes) {
    FetchRequestData request =
        new FetchRequestData()
            .setMinBytes(minBytes)
            .setMaxBytes(maxBytes)
            .setMaxWaitMs(50)
            .setIsolationLevel((byte) 1);
    for (String topic : TOPICS) {
      request
          .topics()
          .add(
              new FetchRequestData.FetchTopic()
                  .setTopic(topic)
                  .setPartitions(
                      List.of(new FetchRequestData.FetchPartition().setPartitionMaxBytes(1_000))));
    }
    return cluster.send(1, ApiKeys.FETCH, (short) 12, request, response -> "");
  }

  private static @Nullable String faultOf(
      ClusterDriver cluster, List<ClusterDriver.Exchange> requests) {
    if (!requests.stream().allMatch(ClusterDriver.Exchange::isDone)) {
      return "a request hangs";
    }
    List<String> held = new ArrayList<>(cluster.heldFrames());
    for (String topic : TOPICS) {
      if (!Errors.NONE.equals(cluster.produceAll(cluster.state(topic).leader, topic, "z"))) {
        return topic + " rejects writes";
      }
    }
    cluster.runForMs(1_000);
    held.retainAll(cluster.heldFrames());
    return held.isEmpty() ? null : "leaked " + held;
  }

  private static ListOffsetsRequestData timestampSearch(String topic) {
    return new ListOffsetsRequestData()
        .setReplicaId(-1)
        .setTopics(
            List.of(
                new ListOffsetsRequestData.ListOffsetsTopic()
                    .setName(topic)
                    .setPartitions(
                        List.of(
                            new ListOffsetsRequestData.ListOffsetsPartition().setTimestamp(1)))));
  }
}
