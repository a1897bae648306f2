package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import dev.tidemark.virtual.VirtualNetwork;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A load in the same leader epoch does not fence a write that is still in the network. */
class LateShareStateWriteTest extends ShareGroupFixture {
  private static final int COORDINATOR = 2;
  private static final int LEADER = 3;

  private int writes;

  @Override
  ShareClient member(String id) {
    return new ShareClient(cluster, id, "t").bootstrappedAt(LEADER).join();
  }

  private static List<String> nextRecords(ShareClient member) {
    return member.until(
        () -> member.fetch(LEADER), all -> all.stream().anyMatch(one -> one.contains("#")));
  }

  /** The changes of two more deliveries share the second write, which arrives after 20 s. */
  private void delayWrites() {
    VirtualNetwork network = cluster.cluster().network;
    String leader = cluster.broker(LEADER).host();
    String coordinator = cluster.broker(COORDINATOR).host();
    network.tap(frame -> {
      if (frame.from().equals(leader)
          && frame.isRequest(ApiKeys.WRITE_SHARE_GROUP_STATE)
          && ++writes <= 2) {
        network.delayBetween(leader, coordinator, writes == 1 ? 3_500 : 20_000);
      }
    });
  }

  @Test
  void aLateWriteWithAHigherDeliveryCountUndoesNoAccept() throws IOException {
    cluster = new ClusterDriver(1, 4, Map.of("group.share.min.record.lock.duration.ms", "1000"));
    cluster.create("t", List.of(LEADER, 4));
    cluster.create(Topic.GROUP_METADATA_TOPIC_NAME, List.of(1, 3, 4));
    cluster.create(STATE, List.of(COORDINATOR, 4, 1));
    configure("share.auto.offset.reset", "earliest");
    configure("share.record.lock.duration.ms", 1_000);
    configure("share.delivery.count.limit", 10);
    produce(LEADER, 5);
    ShareClient a = member("a");
    assertThat(nextRecords(a)).containsExactly("0-4#1");
    delayWrites();
    assertThat(nextRecords(a)).containsExactly("0-4#2");
    assertThat(nextRecords(a)).containsExactly("0-4#3");
    cluster.await(() -> writes == 2);
    ExceptionTrap trap = ExceptionTrap.within("LockTimer", PortCall.CLOCK);
    cluster.broker(LEADER).machine().setTrap(trap, (shard, failure) -> {});
    a.startFetch(LEADER);
    cluster.runForMs(200);
    assertThat(trap.thrown()).isNotNull();
    a.crash();

    ShareClient b = member("b");
    assertThat(nextRecords(b)).containsExactly("0-4#2");
    assertThat(b.acknowledge(LEADER, 2, 4, AcknowledgeType.ACCEPT)).isEqualTo(Errors.NONE);
    for (int i = 0; i < 6; i++) {
      b.heartbeat(0);
      cluster.runForMs(5_000);
    }
    b.crash(); // so that the next member loads the stored state
    cluster.runForMs(2_000);

    assertThat(nextRecords(member("c"))).containsExactly("0-1#4");
  }
}
