package dev.tidemark.fault;

import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.process.TestSecurity;
import dev.tidemark.sim.check.LeaderObservation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/**
 * Continuously sends ListOffsets for a topic to every node, and records the responses, which only
 * leaders serve. Uses one thread per node.
 */
final class LeaderWatch {
  private static final short VERSION = 9;
  private static final long PAUSE_MS = 10;
  private static final long PAUSE_WITHOUT_NODE_MS = 50;

  private final String topic;
  private final int partitions;
  private final boolean hasStrictLease;
  private final List<Thread> threads = new ArrayList<>();
  private final List<ConcurrentLinkedQueue<LeaderObservation>> answers = new ArrayList<>();
  private final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();
  private volatile boolean stopped;

  /**
   * Starts the threads. With a strict lease, a node must still lead when it sends a response.
   * Otherwise it must have led at some time after the request, so a node that is frozen before it
   * sends may do so afterward.
   */
  LeaderWatch(NodeCluster cluster, String topic, int partitions, boolean hasStrictLease) {
    this.hasStrictLease = hasStrictLease;
    this.topic = topic;
    this.partitions = partitions;
    for (int i = 0; i < partitions; i++) {
      answers.add(new ConcurrentLinkedQueue<>());
    }
    for (NodeUnderTest node : cluster.nodes()) {
      Thread thread =
          new Thread(
              () -> poll(node, cluster.connection(TestSecurity.USER)), "leader-watch-" + node.id());
      threads.add(thread);
      thread.start();
    }
  }

  private void poll(NodeUnderTest node, Map<String, String> configs) {
    try {
      while (!stopped) {
        try (TimedConnection connection = new TimedConnection(node.bootstrap(), configs)) {
          for (int number = 0; !stopped; number++) {
            pollOnce(node.id(), connection, number);
            Thread.sleep(PAUSE_MS);
          }
        } catch (IOException e) {
          Thread.sleep(PAUSE_WITHOUT_NODE_MS); // the node is down, and nothing signals its return
        }
      }
    } catch (InterruptedException | RuntimeException e) {
      failures.add("the watch of node " + node.id() + " failed: " + e);
    }
  }

  private void pollOnce(int nodeId, TimedConnection connection, int number) throws IOException {
    RequestHeader header = new RequestHeader(ApiKeys.LIST_OFFSETS, VERSION, "watch", number);
    TimedConnection.TimedResponse answer =
        connection.call(
            RequestUtils.serialize(header.data(), header.headerVersion(), data(), VERSION),
            () -> stopped);
    if (answer == null) {
      return;
    }
    ListOffsetsResponse response =
        (ListOffsetsResponse) AbstractResponse.parseResponse(answer.frame(), header);
    response.data().topics().stream()
        .flatMap(one -> one.partitions().stream())
        .filter(one -> one.errorCode() == Errors.NONE.code())
        .forEach(one ->
            answers
                .get(one.partitionIndex())
                .add(
                    new LeaderObservation(
                        nodeId,
                        one.leaderEpoch(),
                        one.offset(),
                        hasStrictLease ? answer.notBeforeNs() : answer.requestedNs(),
                        answer.receivedNs())));
  }

  private ListOffsetsRequestData data() {
    List<ListOffsetsPartition> all = new ArrayList<>();
    for (int i = 0; i < partitions; i++) {
      all.add(
          new ListOffsetsPartition()
              .setPartitionIndex(i)
              .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP));
    }
    return new ListOffsetsRequestData()
        .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
        .setTopics(List.of(new ListOffsetsTopic().setName(topic).setPartitions(all)));
  }

  void stop() throws InterruptedException {
    stopped = true;
    for (Thread thread : threads) {
      thread.join();
    }
  }

  /** The responses for a partition. Call it after {@link #stop}. */
  List<LeaderObservation> observations(int partition) {
    return List.copyOf(answers.get(partition));
  }

  /** The errors that ended a thread early. */
  List<String> failures() {
    return List.copyOf(failures);
  }
}
