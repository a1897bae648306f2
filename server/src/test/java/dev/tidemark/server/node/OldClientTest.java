package dev.tidemark.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.LogLines;
import java.io.DataOutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OldClientTest {
  @TempDir Path directory;

  @Test
  void aRequestVersionThatKafka4HasRemovedIsLoggedWithTheClientId() throws Exception {
    BrokerProcess node =
        BrokerProcess.start(
            Map.of("log.dirs", directory.toString(), "listeners", "PLAINTEXT://127.0.0.1:0"), true);
    try (LogLines log = new LogLines();
        Socket client = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
      client.setSoTimeout(60_000);
      DataOutputStream out = new DataOutputStream(client.getOutputStream());
      String clientId = "lag-monitor";
      out.writeInt(18 + clientId.length());
      out.writeShort(ApiKeys.LIST_OFFSETS.id);
      out.writeShort(0); // the version
      out.writeInt(7); // the correlation id
      out.writeUTF(clientId);
      out.writeInt(-1); // a consumer
      out.writeInt(0); // no topics

      assertThat(client.getInputStream().read()).isEqualTo(-1);
      assertThat(log.with(clientId)).singleElement().asString().contains("ListOffsets", "Kafka 4");
    } finally {
      node.kill();
    }
  }
}
