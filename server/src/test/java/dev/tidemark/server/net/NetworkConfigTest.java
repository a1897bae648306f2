package dev.tidemark.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.config.BrokerConfig;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NetworkConfigTest {
  @Test
  void eachConfigKeySetsItsLimit() throws Exception {
    NetworkConfig settings =
        NetworkConfig.of(
            BrokerConfig.parse(
                Map.of(
                    "socket.send.buffer.bytes", "1001",
                    "socket.receive.buffer.bytes", "1002",
                    "socket.listen.backlog.size", "13",
                    "socket.request.max.bytes", "1004",
                    "queued.max.request.bytes", "1005",
                    "connections.max.idle.ms", "1006",
                    "max.connections", "17",
                    "max.connections.per.ip", "18",
                    "max.connections.per.ip.overrides", "127.0.0.2:19")));
    assertThat(settings)
        .isEqualTo(
            new NetworkConfig(
                1001,
                1002,
                13,
                1004,
                1005,
                1006,
                17,
                18,
                Map.of(InetAddress.getByName("127.0.0.2"), 19)));
  }

  @Test
  void theKernelSizesSocketBuffersByDefault() {
    NetworkConfig clients = NetworkConfig.of(BrokerConfig.parse(Map.of()));

    assertThat(List.of(clients, clients.forNodeRequests(), NetworkConfig.defaults()))
        .allSatisfy(config -> {
          assertThat(config.sendBufferBytes()).isEqualTo(-1);
          assertThat(config.receiveBufferBytes()).isEqualTo(-1);
        });
  }

  @Test
  void requestMemoryIsBoundedEvenIfNoLimitIsConfigured() {
    NetworkConfig settings =
        NetworkConfig.of(BrokerConfig.parse(Map.of("queued.max.request.bytes", "-1")));
    assertThat(settings.maxQueuedBytes()).isBetween(1L, NetworkConfig.DEFAULT_MAX_QUEUED_BYTES);
  }

  @Test
  void anUnknownHostIsReported() {
    BrokerConfig settings =
        BrokerConfig.parse(Map.of("max.connections.per.ip.overrides", "no.such.host.invalid:1"));
    assertThatThrownBy(() -> NetworkConfig.of(settings))
        .hasMessageContaining("max.connections.per.ip.overrides")
        .hasMessageContaining("no.such.host.invalid");
  }

  @Test
  void aRequestSizeBeyondDirectMemoryIsReportedWithTheMemoryItNeeds() {
    BrokerConfig settings = BrokerConfig.parse(Map.of("socket.request.max.bytes", "524288000"));
    DirectMemory small = new DirectMemory(256 << 20);

    assertThat(small.largestRequestBytes(settings)).isEqualTo(192 << 20);
    assertThat(small.warnings(settings))
        .singleElement()
        .asString()
        .contains(
            "socket.request.max.bytes=524288000",
            "-XX:MaxDirectMemorySize=667m",
            "TIDEMARK_HEAP_OPTS");
    assertThat(new DirectMemory(667 << 20).warnings(settings)).isEmpty();
  }

  @Test
  void defaultsShrinkWithDirectMemoryAndOnlyExplicitValuesAreReported() {
    DirectMemory small = new DirectMemory(64 << 20);
    BrokerConfig defaults = BrokerConfig.parse(Map.of());

    assertThat(small.requestBytes(defaults)).isEqualTo(16 << 20);
    assertThat(small.warnings(defaults)).isEmpty();
    assertThat(small.warnings(BrokerConfig.parse(Map.of("queued.max.request.bytes", "99999999"))))
        .singleElement()
        .asString()
        .contains("queued.max.request.bytes=99999999");
  }
}
