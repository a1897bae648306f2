package dev.tidemark.api.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.Batches;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import dev.tidemark.node.SimFetch;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A fetch of more partitions than a shard reads in one event, and changes between those events. */
class LargeFetchTest {
  private static final int FILLERS = 1_100;
  private static final int WAIT_MS = 10_000;

  private final VirtualDisk disk = new VirtualDisk(1);
  private final VirtualClock clock = new VirtualClock(1_000_000);
  private final int batchBytes = Batches.plain(clock.wallMs(), "v0").remaining();
  private SimBroker node;
  private SimClient client;

  @BeforeEach
  void start() throws IOException {
    node = SimBroker.formatted(disk, clock);
    client = new SimClient(node, clock);
    client.create("first", 1);
    client.create("filler", FILLERS);
    client.create("last", 1);
  }

  private SimExchange post(long firstOffset, int minBytes, int maxBytes) {
    var data = new FetchRequestData().setMinBytes(minBytes).setMaxBytes(maxBytes);
    data.setTopics(
        List.of(topic("first", 1, firstOffset), topic("filler", FILLERS, 0), topic("last", 1, 0)));
    return node.post(new FetchRequest(data.setMaxWaitMs(WAIT_MS), (short) 12));
  }

  private static FetchRequestData.FetchTopic topic(String name, int partitions, long offset) {
    var topic = new FetchRequestData.FetchTopic().setTopic(name);
    for (int i = 0; i < partitions; i++) {
      var partition = new FetchRequestData.FetchPartition().setPartition(i).setFetchOffset(offset);
      topic.partitions().add(partition.setPartitionMaxBytes(1 << 20));
    }
    return topic;
  }

  /** Returns false if there were fewer events. */
  private boolean runEvents(int count) {
    return IntStream.range(0, count).allMatch(i -> node.runNext());
  }

  /** Returns the offsets in the response for the first and the last partition. */
  private List<List<Long>> offsets(SimExchange fetch) {
    runEvents(Integer.MAX_VALUE);
    List<PartitionData> parts = SimFetch.parts(fetch.response(FetchResponse.class));
    assertThat(parts).hasSize(FILLERS + 2);
    return List.of(SimFetch.offsets(parts.get(0)), SimFetch.offsets(parts.get(FILLERS + 1)));
  }

  @Test
  void partitionsAreReadInSeveralEvents() {
    client.produce("first", 1);
    client.produce("last", 1);
    SimExchange fetch = post(0, 1, 1 << 20);
    while (disk.slicesInUse() == 0) {
      assertThat(node.runNext()).isTrue();
    }

    assertThat(disk.slicesInUse()).isOne();
    assertThat(offsets(fetch)).containsExactly(List.of(0L), List.of(0L));
  }

  @Test
  void allStepsShareTheByteLimitAndOnlyTheFirstBatchMayExceedIt() {
    client.produce("last", 2);
    assertThat(offsets(post(0, 1, 1))).containsExactly(List.of(), List.of(0L));

    client.produce("first", 1);
    assertThat(offsets(post(0, 1, 1))).containsExactly(List.of(0L), List.of());
    assertThat(offsets(post(0, 1, 2 * batchBytes))).containsExactly(List.of(0L), List.of(0L));
  }

  @Test
  void aRecordThatArrivesAfterAnyStepEndsTheWait() {
    boolean more = true;
    for (int events = 0; more; events++) {
      SimExchange fetch = post(events, 1, 1 << 20);
      more = runEvents(events);

      client.produce("first", 1);

      assertThat(offsets(fetch)).containsExactly(List.of((long) events), List.of());
    }
  }

  @Test
  void aClientThatDisconnectsAfterAnyStepLeaksNothing() {
    client.produce("first", 1);
    int timers = node.timers();
    for (int minBytes : List.of(1, 1 << 20)) {
      boolean more = true;
      for (int events = 0; more; events++) {
        SimExchange fetch = post(0, minBytes, 1 << 20);
        more = runEvents(events);

        if (fetch.hasResponse()) {
          var _ = fetch.response(); // reading it releases the records
        }
        fetch.abandon();
        runEvents(Integer.MAX_VALUE);

        assertThat(disk.slicesInUse()).isZero();
        assertThat(node.timers()).isEqualTo(timers);
      }
    }
  }
}
