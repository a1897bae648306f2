package dev.tidemark.sim.load;

import static java.util.Objects.requireNonNull;

import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.TransactionHistory;
import dev.tidemark.virtual.SeededRandomness;
import dev.tidemark.virtual.SentFrame;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Delivers some inter-broker WriteTxnMarkers and AddPartitionsToTxn requests a second time, later.
 */
final class RepeatedBrokerRequests implements Consumer<SentFrame> {
  private static final int PERCENT_REPEATED = 15;

  private final ClusterClient client;
  private final Map<String, Integer> brokersByHost = new HashMap<>();
  private boolean stopped;

  RepeatedBrokerRequests(SimulatedCluster cluster) {
    this.client = new ClusterClient(cluster, "repeater", TransactionHistory.TOPIC);
    client.expect(Transactor.EXPECTED);
    cluster.brokers().forEach(node -> brokersByHost.put(node.host(), node.id()));
  }

  void stop() {
    stopped = true;
  }

  @Override
  public void accept(SentFrame frame) {
    SeededRandomness randomness = client.randomness();
    if (stopped
        || !(frame.isRequest(ApiKeys.WRITE_TXN_MARKERS)
            || frame.isRequest(ApiKeys.ADD_PARTITIONS_TO_TXN))
        || !brokersByHost.containsKey(frame.from())
        || !randomness.chance(PERCENT_REPEATED)) {
      return;
    }
    ReceivedRequest request = ReceivedRequest.parse(frame.payload());
    ApiMessage data = request.body().data();
    if (data instanceof WriteTxnMarkersRequestData markers
        && markers.markers().stream().allMatch(marker -> marker.transactionVersion() >= 2)) {
      // Drop the sender's sequence number: in transaction version 2, the epoch alone must reject a
      // repeat.
      markers.unknownTaggedFields().clear();
    }
    int node = requireNonNull(brokersByHost.get(frame.to()));
    int delayMs = randomness.nextInt(1 + randomness.nextInt(Transactor.MAX_LATE_MS));
    RequestHeader header = request.header();
    client.execute(() ->
        client.after(
            delayMs, () -> client.sendOnly(node, header.apiKey(), header.apiVersion(), data)));
  }
}
