package dev.tidemark.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.env.Connection;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.protocol.ResponseEncoder;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.virtual.Scheduler;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.Trace;
import dev.tidemark.virtual.VirtualDialer;
import dev.tidemark.virtual.VirtualNetwork;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.EndQuorumEpochRequestData;
import org.apache.kafka.common.message.EndQuorumEpochResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.RaftRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Voter 2 is stored as old2, and runs at new2. Node 3 has taken over old2. */
class VoterLocatorTest {
  private static final QuorumAddress STORED = new QuorumAddress("old2", 9093);

  private final Scheduler scheduler = new Scheduler(new Trace(null));
  private final VirtualNetwork network = new VirtualNetwork(scheduler, 1);
  private final SimShard shard = new SimNode("new1", network, 1, 0, 0).newShard("control");
  private final RaftOutbox outbox = new RaftOutbox();
  private final List<Integer> receivers = new ArrayList<>();

  private final class Controller implements Connection.Listener {
    private final int id;

    Controller(int id) {
      this.id = id;
    }

    @Override
    public void onFrame(Connection from, InboundFrame frame) {
      var header = ReceivedRequest.parse(frame.buffer()).header();
      frame.release();
      ApiMessage response = new EndQuorumEpochResponseData();
      if (header.apiKey() == ApiKeys.FETCH) {
        Lineage lineage = Lineage.of(new FetchResponseData());
        response =
            new ControllerStatus(id, QuorumMember.directoryId(id), false, 0, 0, lineage)
                .toResponse();
      } else {
        receivers.add(id);
      }
      from.send(
          ResponseEncoder.encode(
              header.apiKey(), header.apiVersion(), header.correlationId(), response));
    }

    @Override
    public void onDrained(Connection connection) {}

    @Override
    public void onClosed(Connection connection) {}
  }

  private void run(int id, String host) {
    network.listen(
        new SimNode(host, network, 1, 0, 0).newShard("control"),
        STORED.port(),
        "CONTROLLER",
        connection -> new Controller(id));
  }

  private RaftChannel afterSearch(Map<String, String> otherLists) {
    return afterSearch(otherLists, 3);
  }

  private RaftChannel afterSearch(Map<String, String> otherLists, int idAtStored) {
    run(idAtStored, "old2");
    return afterSearchFor(STORED, "new1:9093,new2:9093", otherLists);
  }

  private RaftChannel afterSearchFor(
      QuorumAddress wanted, String bootstrapServers, Map<String, String> otherLists) {
    run(2, "new2");
    Map<String, String> configs = new HashMap<>(otherLists);
    configs.put("listeners", "PLAINTEXT://new1:9092,CONTROLLER://new1:9093");
    configs.put("controller.listener.names", "CONTROLLER");
    configs.put("controller.quorum.bootstrap.servers", bootstrapServers);
    RaftChannel channel =
        new RaftChannel(
            new VirtualDialer(shard),
            shard,
            new TimeoutFloor(QuorumTimeouts.DEFAULTS),
            outbox,
            () -> LeaderAndEpoch.UNKNOWN,
            new QuorumNodeConfig(
                1,
                QuorumMember.directoryId(1),
                "cluster",
                QuorumMember.LISTENER,
                new QuorumAddress("new1", 9093),
                List.of(),
                true,
                QuorumTimeouts.DEFAULTS,
                SnapshotConfig.DEFAULTS,
                List.of(),
                Map.of(),
                BrokerConfig.parse(configs).cluster().listedControllers()));
    channel
        .locator()
        .recognizeVotersWith(status -> Optional.of(STORED).filter(at -> status.nodeId() == 2));
    shard.execute(() -> channel.locator().search(wanted));
    scheduler.runForMs(100);
    return channel;
  }

  private void sendToStoredAddress(RaftChannel channel, int id) {
    shard.execute(() -> {
      var _ =
          channel.send(
              new RaftRequest.Outbound(
                  channel.newCorrelationId(),
                  new EndQuorumEpochRequestData(),
                  new Node(id, STORED.host(), STORED.port()),
                  0));
      outbox.release(failure -> {});
    });
    scheduler.runForMs(100);
  }

  @Test
  void aListedVoterThatReturnsGetsItsRequestsBackFromACopy() {
    QuorumAddress another = new QuorumAddress("unlisted3", 9093);
    RaftChannel channel = afterSearchFor(another, "new1:9093,old2:9093,new2:9093", Map.of());
    run(2, "old2");
    scheduler.runForMs(1_000);

    sendToStoredAddress(channel, 2);

    assertThat(channel.locator().route(2, STORED)).isEqualTo(STORED);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "tidemark.form | old1:9093,old2:9093",
        "tidemark.join | old2:9092",
        "controller.quorum.voters | 1@old1:9093,2@old2:9093"
      })
  void theBootstrapServersOutrankAListThatStillHasTheOldAddress(String key, String list) {
    sendToStoredAddress(afterSearch(Map.of(key, list)), 2);

    assertThat(receivers).containsExactly(2);
  }

  @Test
  void aCopyGetsNoRequestsWhileTheVoterRespondsAtItsStoredAddress() {
    RaftChannel channel = afterSearch(Map.of(), 2);

    assertThat(channel.locator().route(2, STORED)).isEqualTo(STORED);
  }

  @Test
  void aNodeThatTakesOverTheOldAddressGetsItsOwnRequests() {
    RaftChannel channel = afterSearch(Map.of());

    sendToStoredAddress(channel, 2);
    sendToStoredAddress(channel, 3);

    assertThat(receivers).containsExactly(2, 3);
  }
}
