package dev.tidemark.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.BrokerConfig;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 1 in the container c0ffee, which is also called me and alias. */
class NodeAddressesTest {
  private static final HostLookup HOSTS =
      new HostLookup() {
        @Override
        public String ownName() {
          return "c0ffee";
        }

        @Override
        public Optional<InetAddress> resolve(String host) {
          return Optional.of(InetAddress.getLoopbackAddress())
              .filter(loopback -> host.matches("debian|localhost|127.0.0.1"));
        }

        @Override
        public boolean isThisMachine(String host) {
          return host.matches("me|alias") || resolve(host).isPresent();
        }
      };

  /** {@code lines} are KEY=VALUE, separated by spaces. */
  private static NodeAddresses addresses(String lines) {
    Map<String, String> configs = new HashMap<>();
    configs.put("listeners", "PLAINTEXT://:9092,C://0.0.0.0:9093");
    configs.put("controller.listener.names", "C");
    for (String line : lines.split(" ", -1)) {
      String[] pair = line.split("=", 2);
      configs.put(pair[0], pair[1]);
    }
    return new NodeAddresses(BrokerConfig.parse(configs), HOSTS);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a:9093         | controller.quorum.voters=1@a:9093,2@b:9093
          a:19093        | controller.quorum.voters=1@a:19093
          a:7            | controller.quorum.voters=1@a:9093 advertised.listeners=C://:7
          own:9093       | controller.quorum.voters=1@a:9093 advertised.listeners=C://own:9093
          own:9093       | controller.quorum.voters=1@a:9093 listeners=PLAINTEXT://:9092,C://own:9093
          localhost:9093 | controller.quorum.voters=1@localhost:9093,2@localhost:9193
          c0ffee:9093    | controller.quorum.voters=1@localhost:9093
          c0ffee:9093    | controller.quorum.voters=1@127.0.0.1:9093,2@b:9093
          c0ffee:9093    | controller.quorum.voters=1@0.0.0.0:9093,2@b:9093
          me:9093        | tidemark.form=a:9093,me:9093,alias:9193
          me:9093        | tidemark.form=a:9092,me:9092
          debian:9093    | tidemark.form=a:9093,debian:9093
          me:9093        | controller.quorum.bootstrap.servers=me:9093,b:9093
          c0ffee:9093    | controller.quorum.bootstrap.servers=me:9093,alias:9093
          c0ffee:9093    | controller.quorum.bootstrap.servers=alias:9093
          c0ffee:9093    | tidemark.join=alias:9092
          me:9093        | tidemark.join=a:9092 advertised.listeners=PLAINTEXT://me:9092
          c0ffee:9093    | tidemark.join=a:9092 advertised.listeners=PLAINTEXT://proxy:9092
          c0ffee:9093    | tidemark.join=a:9092 advertised.listeners=PLAINTEXT://localhost:9092
          c0ffee:9093    | advertised.listeners=PLAINTEXT://me:9092 listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:SSL
          """)
  void aControllerPrefersANameThatTheUserHasGivenIt(String advertised, String configs) {
    assertThat(addresses(configs).advertised("C").hostAndPort()).isEqualTo(advertised);
  }

  @Test
  void aClientListenerTakesTheMachinesNameAsInKafka() {
    assertThat(addresses("controller.quorum.voters=1@a:9093").advertised("PLAINTEXT").host())
        .isEqualTo("c0ffee");
  }

  @Test
  void aControllerWithPeersWarnsOfAGuessedNameUntilItIsAdvertised() {
    assertThat(addresses("tidemark.join=a:9092").warnings())
        .singleElement()
        .asString()
        .contains("c0ffee", "add C://HOST:9093 to advertised.listeners");
    assertThat(addresses("tidemark.join=a:9092 advertised.listeners=C://HOST:9093").warnings())
        .isEmpty();
    assertThat(addresses("controller.quorum.voters=1@localhost:9093").warnings()).isEmpty();
  }

  @Test
  void onlyANameThatHidesALoopbackAddressIsReported() {
    assertThat(addresses("listeners=PLAINTEXT://localhost:9092,C://127.0.0.1:9093").warnings())
        .isEmpty();
    assertThat(addresses("listeners=PLAINTEXT://localhost:9092,C://debian:9093").warnings())
        .singleElement()
        .asString()
        .endsWith(
            "listeners=PLAINTEXT://localhost:9092,C://:9093 and advertised.listeners=PLAINTEXT://localhost:9092,C://debian:9093");
  }
}
