package dev.tidemark.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.tidemark.env.OutboundFrame;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.quota.ClientQuotas;
import dev.tidemark.quota.QuotaType;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.VirtualClock;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.image.ClientQuotaImage;
import org.apache.kafka.image.ClientQuotasImage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Clients that ignore the throttle time and send as fast as the broker reads, in virtual time. */
class ThrottleTest {
  private static final int RATE = 100_000;
  private static final int SECONDS = 60;
  private static final int HANDLER_MS = 2;

  private final VirtualClock clock = new VirtualClock(0);
  private final FakeShard shard = new FakeShard(clock, 1);
  private ClientQuotasImage image = ClientQuotasImage.EMPTY;
  private final ClientQuotas quotas = new ClientQuotas(() -> image, clock, 1, 11);
  private final HandlerRegistry handlers =
      new HandlerRegistry(null)
          .add(ApiKeys.PRODUCE, AccessRule.OPEN, this::onProduce)
          .add(ApiKeys.FETCH, AccessRule.OPEN, this::onFetch)
          .add(ApiKeys.METADATA, AccessRule.OPEN, this::onMetadata);
  private long used;

  private void onProduce(Request request) {
    used += request.sizeInBytes();
    if (request.data(ProduceRequestData.class).acks() == 0) {
      request.completeWithoutResponse();
    } else {
      var _ = shard.timers().schedule(5, () -> request.respond(new ProduceResponseData()));
    }
  }

  private void onFetch(Request request) {
    int bytes = request.data(FetchRequestData.class).maxBytes();
    used += bytes;
    var partition = new FetchResponseData.PartitionData().setRecords(records(bytes));
    var topic = new FetchResponseData.FetchableTopicResponse().setPartitions(List.of(partition));
    request.respond(new FetchResponseData().setResponses(List.of(topic)));
  }

  private void onMetadata(Request request) {
    used += HANDLER_MS;
    clock.advanceMs(HANDLER_MS);
    request.respond(new MetadataResponseData());
  }

  private static MemoryRecords records(int bytes) {
    return MemoryRecords.readableRecords(ByteBuffer.allocate(bytes));
  }

  private static AbstractRequest produce(int acks, int bytes) {
    var data = new ProduceRequestData().setAcks((short) acks);
    var partition = new ProduceRequestData.PartitionProduceData().setRecords(records(bytes));
    data.topicData()
        .mustAdd(new ProduceRequestData.TopicProduceData().setPartitionData(List.of(partition)));
    return new ProduceRequest(data, ApiKeys.PRODUCE.latestVersion());
  }

  private static AbstractRequest fetch(int replicaId) {
    var data = new FetchRequestData().setMaxBytes(1 << 20);
    data.replicaState().setReplicaId(replicaId);
    return new FetchRequest(data, ApiKeys.FETCH.latestVersion());
  }

  private static AbstractRequest metadata() {
    return new MetadataRequest(new MetadataRequestData(), ApiKeys.METADATA.latestVersion());
  }

  private void limit(String key, double value) {
    var entity = new ClientQuotaEntity(Map.of("user", "ANONYMOUS"));
    image = new ClientQuotasImage(Map.of(entity, new ClientQuotaImage(Map.of(key, value))));
  }

  private final class Client {
    final FakeConnection peer = new FakeConnection();
    final ClientConnection connection;

    Client() {
      this(handlers, quotas);
    }

    Client(HandlerRegistry registry, ClientQuotas limits) {
      var errors = new ClientErrorLogLimiter(clock, shard.timers());
      connection =
          new ClientConnection(
              peer, shard, registry, new RequestMetrics(clock), errors, null, limits);
    }

    void send(AbstractRequest request, String clientId) {
      connection.onFrame(peer, peer.frame(request.serializeWithHeader(header(request, clientId))));
    }

    int throttleTimeMs(AbstractRequest request) {
      OutboundFrame frame = peer.sent.get(peer.sent.size() - 1);
      ByteBuffer all = ByteBuffer.allocate(frame.length());
      frame.parts().forEach(part -> all.put(((OutboundFrame.Bytes) part).buffer().duplicate()));
      return AbstractResponse.parseResponse(all.flip().position(4), header(request, ""))
          .throttleTimeMs();
    }

    private RequestHeader header(AbstractRequest request, String clientId) {
      return new RequestHeader(request.apiKey(), request.version(), clientId, 0);
    }
  }

  private void flood(AbstractRequest request, int connections) {
    List<Client> clients = IntStream.range(0, connections).mapToObj(i -> new Client()).toList();
    while (clock.monotonicMs() < SECONDS * 1000) {
      clients.stream().filter(one -> !one.peer.paused).forEach(one -> one.send(request, "app"));
      clients.forEach(one -> one.peer.sent.clear());
      shard.advance(1);
    }
  }

  @ParameterizedTest
  @CsvSource({"-1, 1000, 1", "-1, 16000, 8", "-1, 200000, 1", "0, 16000, 2"})
  void producersGetTheirRate(int acks, int requestBytes, int connections) {
    limit("producer_byte_rate", RATE);
    flood(produce(acks, requestBytes), connections);
    assertThat(used).isCloseTo((long) RATE * SECONDS, withinPercentage(10));
  }

  @ParameterizedTest
  @CsvSource({"1", "8"})
  void consumersGetTheirRate(int connections) {
    limit("consumer_byte_rate", RATE);
    flood(fetch(-1), connections);
    assertThat(used).isCloseTo((long) RATE * SECONDS, withinPercentage(10));
  }

  @ParameterizedTest
  @CsvSource({"1, 1", "20, 4"})
  void requestsGetTheirShareOfTheShard(int percent, int connections) {
    limit("request_percentage", percent);
    flood(metadata(), connections);
    assertThat(used).isCloseTo(percent * 10L * SECONDS, withinPercentage(10));
  }

  @Test
  void aSmallDebtOfRequestTimeDoesNotPauseTheConnection() {
    limit("request_percentage", 10);
    Client client = new Client();
    client.peer.writeTimeNs = 103_000_000;
    client.send(metadata(), "app");
    assertThat(client.peer.paused).isFalse();
  }

  @Test
  void writingResponsesCountsAsRequestTime() {
    limit("request_percentage", 10);
    Client client = new Client();
    client.peer.writeTimeNs = 148_000_000;
    client.send(metadata(), "app");
    assertThat(client.throttleTimeMs(metadata())).as("150 ms, less a burst of 100").isEqualTo(500);
  }

  @Test
  void workOnAnotherShardCountsAsRequestTime() {
    limit("request_percentage", 0.1);
    FakeShard first = new FakeShard(clock, 2);
    HandlerRegistry other = new HandlerRegistry(null);
    other.handOffOthers(handlers, shard, first);
    Client client = new Client(other, quotas);
    client.send(metadata(), "app");
    first.runAll();
    shard.runAll();
    assertThat(client.throttleTimeMs(metadata())).isEqualTo(1000);
  }

  @Test
  void connectionsOnSeveralShardsShareOneQuota() {
    limit("producer_byte_rate", RATE);
    new Client().send(produce(0, RATE / 2), "app");
    Client elsewhere = new Client(handlers, quotas.forShard(() -> image));
    elsewhere.send(produce(0, RATE * 3 / 4), "app");
    assertThat(elsewhere.peer.paused).isTrue();
  }

  @Test
  void reconnectingForEachRequestEscapesNoQuota() {
    limit("producer_byte_rate", RATE);
    while (clock.monotonicMs() < SECONDS * 1000) {
      Client client = new Client();
      client.send(produce(1, 50_000), "app");
      while (client.peer.sent.isEmpty()) {
        shard.advance(1);
      }
      client.connection.onClosed(client.peer);
      assertThat(client.peer.framesInUse).isZero();
    }
    assertThat(used).isCloseTo((long) RATE * SECONDS, withinPercentage(10));
    assertThat(shard.timers().size()).isZero();
  }

  /**
   * Each connection waits for its own requests, but their combined debt always exceeds the longest
   * hold.
   */
  @ParameterizedTest
  @CsvSource({"true, 20", "false, 60"})
  void aNewConnectionIsServedWhileOthersKeepTheQuotaBusy(boolean produces, int connections) {
    limit(produces ? "producer_byte_rate" : "consumer_byte_rate", RATE);
    AbstractRequest request = produces ? produce(1, RATE) : fetch(-1);
    List<Client> others = Stream.generate(Client::new).limit(connections).toList();
    for (Client other : others) {
      other.send(request, "app");
      shard.advance(1_000);
    }
    Client late = new Client();
    for (int ms = 0; ms < 120_000 && late.peer.sent.isEmpty(); ms += 10) {
      others.stream().filter(one -> !one.peer.paused).forEach(one -> one.send(request, "app"));
      if (ms == 60_000) {
        late.send(request, "app");
      }
      shard.advance(10);
    }
    assertThat(late.peer.closed).isFalse();
    assertThat(late.peer.sent).hasSize(1);
  }

  @Test
  void aConnectionThatStaysOpenLetsNoReconnectingClientEscapeTheQuota() {
    limit("producer_byte_rate", RATE);
    Client staying = new Client();
    for (int round = 0; round < 60; round++) {
      List<Client> clients = Stream.generate(Client::new).limit(5).toList();
      clients.forEach(client -> client.send(produce(1, 25 * RATE), "app"));
      for (int second = 0; second <= 10; second++) {
        if (!staying.peer.paused && !staying.peer.closed) {
          staying.send(produce(1, 10), "app");
        }
        shard.advance(1_000);
      }
      clients.forEach(client -> client.connection.onClosed(client.peer));
    }
    assertThat(used / RATE).isBetween(660L, 660L + 10 + 3 * 25);
  }

  @Test
  void manyReconnectingClientsEscapeNoQuotaWithLargeRequests() {
    limit("producer_byte_rate", RATE);
    for (int round = 0; round < 6; round++) {
      List<Client> clients = Stream.generate(Client::new).limit(10).toList();
      clients.forEach(client -> client.send(produce(1, 25 * RATE), "app"));
      shard.advance(quotas.maxHoldMs() + 10);
      for (Client client : clients) {
        assertThat(client.peer.closed).isEqualTo(client.peer.sent.isEmpty());
        client.connection.onClosed(client.peer);
        assertThat(client.peer.framesInUse).isZero();
      }
    }
    assertThat(used / RATE).isBetween(60L, 60L + 10 + 25 + 1);
  }

  @ParameterizedTest
  @CsvSource({"false", "true"})
  void requestsWithoutAcksOutliveTheirConnectionAndStillWaitForTheQuota(boolean metadataBetween) {
    limit("producer_byte_rate", RATE);
    Client debtor = new Client();
    debtor.send(produce(0, 4 * RATE), "app");
    long before = used;
    Client client = new Client();
    for (int i = 0; i < 5; i++) {
      client.send(produce(0, RATE), "app");
      if (metadataBetween) {
        client.send(metadata(), "app");
      }
    }

    client.connection.onClosed(client.peer);
    shard.advance(1_000);
    assertThat(used).isEqualTo(before);
    for (int second = 0; second < 20; second++) {
      shard.advance(1_000);
    }

    assertThat((used - before) / RATE).isEqualTo(5);
    assertThat(client.peer.framesInUse).isZero();
    assertThat(client.peer.sent).isEmpty();
    assertThat(shard.timers().size()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"false", "true"})
  void aProducerWithoutAcksEscapesNoQuotaByReconnecting(boolean waitsForTheHold) {
    limit("producer_byte_rate", RATE);
    List<Client> all = new ArrayList<>();
    for (int round = 0; round < 60; round++) {
      List<Client> clients = Stream.generate(Client::new).limit(10).toList();
      all.addAll(clients);
      clients.forEach(client -> client.send(produce(0, 25 * RATE), "app"));
      shard.advance(waitsForTheHold ? 11_000 : 0);
      clients.forEach(client -> client.connection.onClosed(client.peer));
      shard.advance(waitsForTheHold ? 0 : 11_000);
    }
    assertThat(used / RATE).isBetween(600L, 660L + 10 + 2 * 25 + 1);
    assertThat(all).allMatch(client -> client.peer.framesInUse == 0);
  }

  @Test
  void aClosedConnectionDoesNotKeepRequestMemoryUntilALargeDebtIsPaid() {
    limit("producer_byte_rate", RATE);
    new Client().send(produce(0, 100 * RATE), "app");
    long before = used;
    Client client = new Client();
    for (int i = 0; i < 5; i++) {
      client.send(produce(0, RATE), "app");
    }

    client.connection.onClosed(client.peer);
    shard.advance(quotas.maxHoldMs());

    assertThat(client.peer.framesInUse).isZero();
    assertThat((used - before) / RATE).isEqualTo(5);
    assertThat(quotas.charge(quotas.find(QuotaType.PRODUCE, "ANONYMOUS", "app"), 0))
        .as("all of it is charged")
        .isGreaterThan(94_000);
  }

  @Test
  void theResponseIsSentAtOnceWithTheThrottleTime() {
    limit("producer_byte_rate", RATE);
    Client client = new Client();
    client.send(produce(1, 3 * RATE), "app");
    client.send(produce(0, 1), "app");
    shard.advance(5);
    int throttleMs = client.throttleTimeMs(produce(1, 0));
    assertThat(throttleMs).isBetween(1990, 2000);

    shard.advance(throttleMs - 1);
    assertThat(client.peer.framesInUse).as("the second request waits").isEqualTo(1);
    assertThat(client.peer.paused).isTrue();
    shard.advance(1);
    assertThat(client.peer.framesInUse).isZero();
  }

  @Test
  void everyApiReportsItsThrottleTimeAndARemovedQuotaEndsAtOnce() {
    limit("request_percentage", 0.1);
    Client client = new Client();
    client.send(metadata(), "app");
    assertThat(client.throttleTimeMs(metadata())).isEqualTo(1000);

    image = ClientQuotasImage.EMPTY;
    shard.advance(1000);
    client.send(metadata(), "app");
    assertThat(client.throttleTimeMs(metadata())).isZero();
  }

  @Test
  void brokersAreNotThrottled() {
    Client broker = new Client();
    limit("consumer_byte_rate", 1);
    broker.send(fetch(2), "broker-2-fetcher");
    limit("request_percentage", 0.001);
    broker.send(metadata(), "broker-2-fetcher");

    assertThat(used).isEqualTo((1 << 20) + HANDLER_MS);
    assertThat(broker.peer.paused).isFalse();
  }
}
