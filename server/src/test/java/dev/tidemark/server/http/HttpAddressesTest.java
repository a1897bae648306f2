package dev.tidemark.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.BrokerConfig;
import java.util.Map;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HttpAddressesTest {
  @ParameterizedTest
  @CsvSource({
    "host1, 127.0.0.1, https://127.0.0.1:9404",
    "host2, 127.0.0.1, ",
    "host2, localhost, ",
    "host2, host2, https://host2:9404"
  })
  void aLoopbackListenerIsARedirectTargetOnlyOnItsOwnMachine(
      String machine, String httpHost, String url) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
    delta.replay(broker(1, "host1", "127.0.0.1"));
    delta.replay(broker(2, machine, httpHost));

    assertThat(
            HttpAddresses.url(
                delta.apply(MetadataProvenance.EMPTY), BrokerConfig.parse(Map.of()), 2))
        .isEqualTo(url);
  }

  private static RegisterBrokerRecord broker(int id, String machine, String httpHost) {
    RegisterBrokerRecord broker = new RegisterBrokerRecord().setBrokerId(id);
    broker
        .endPoints()
        .add(
            new RegisterBrokerRecord.BrokerEndpoint()
                .setName("PLAINTEXT")
                .setHost(machine)
                .setPort(9092));
    broker
        .endPoints()
        .add(
            new RegisterBrokerRecord.BrokerEndpoint()
                .setName("tidemark.http")
                .setHost(httpHost)
                .setPort(9404)
                .setSecurityProtocol(SecurityProtocol.SSL.id));
    return broker;
  }
}
