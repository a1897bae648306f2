package dev.tidemark.sasl;

import static dev.tidemark.sasl.SaslNode.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three nodes in this JVM that authenticate to each other from their first start on. */
@Tag("slow")
@Tag("security")
class SaslClusterTest {
  private static final long SESSION_MS = 3_000;

  @TempDir Path directory;
  private final String clusterId = Uuid.randomUuid().toString();
  private final Map<Integer, BrokerProcess> nodes = new ConcurrentHashMap<>();
  private final ExecutorService starters = Executors.newFixedThreadPool(3);
  private List<Integer> ports;

  @AfterEach
  void stop() throws Exception {
    starters.shutdownNow();
    for (BrokerProcess node : nodes.values()) {
      node.kill();
    }
  }

  @ParameterizedTest
  @CsvSource({"SCRAM-SHA-512, PLAIN", "OAUTHBEARER, OAUTHBEARER"})
  void aNewClusterReplicatesAcrossReauthenticationsAndARestart(
      String toBrokers, String toControllers) throws Exception {
    ports = FreePorts.take(6);
    try (IdentityProvider provider = new IdentityProvider(directory)) {
      Map<String, String> configs = configs(provider, toBrokers, toControllers);
      List<Callable<Integer>> starts =
          Stream.of(0, 1, 2).<Callable<Integer>>map(id -> () -> start(id, configs)).toList();
      for (Future<Integer> started : starters.invokeAll(starts)) {
        started.get();
      }
      Map<String, Object> client =
          SaslNode.client(ports.get(0), "SCRAM-SHA-256", "alice", PASSWORD);
      try (Admin admin = Admin.create(client);
          var producer =
              new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
        var topic = new NewTopic("t", 1, (short) 3).configs(Map.of("min.insync.replicas", "3"));
        admin.createTopics(List.of(topic)).all().get();
        var record = new ProducerRecord<String, String>("t", "x");
        long untilMs = producer.send(record).get().timestamp() + SESSION_MS;
        Await.until("sessions to end", () -> producer.send(record).get().timestamp() > untilMs);

        long before = producer.send(record).get().offset();
        nodes.remove(1).stop();
        start(1, configs);
        assertThat(producer.send(record).get().offset()).isEqualTo(before + 1);
      }
    }
  }

  private Map<String, String> configs(
      IdentityProvider provider, String toBrokers, String toControllers) {
    Map<String, String> configs = new HashMap<>(provider.brokerConfigs());
    configs.put(
        "controller.quorum.voters",
        "0@127.0.0.1:%d,1@127.0.0.1:%d,2@127.0.0.1:%d"
            .formatted(ports.get(3), ports.get(4), ports.get(5)));
    configs.put("controller.listener.names", "C");
    configs.put("listener.security.protocol.map", "B:SASL_PLAINTEXT,C:SASL_PLAINTEXT");
    configs.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    configs.put("super.users", "User:alice");
    configs.put("connections.max.reauth.ms", "" + SESSION_MS);
    configs.put("sasl.oauthbearer.token.endpoint.url", provider.url("token"));
    configs.put("listener.name.b.sasl.enabled.mechanisms", "SCRAM-SHA-256," + toBrokers);
    configs.put("listener.name.c.sasl.enabled.mechanisms", toControllers);
    configs.put("sasl.mechanism.inter.broker.protocol", toBrokers);
    configs.put("sasl.mechanism.controller.protocol", toControllers);
    Map.of("b", toBrokers, "c", toControllers)
        .forEach((listener, mechanism) -> {
          String prefix =
              "listener.name.%s.%s.".formatted(listener, mechanism.toLowerCase(Locale.ROOT));
          String jaas = SaslNode.jaas(mechanism, "alice", PASSWORD);
          configs.put(
              prefix + "sasl.jaas.config", jaas.replace(";", " user_alice=\"" + PASSWORD + "\";"));
          if (mechanism.equals("OAUTHBEARER")) {
            configs.put(
                prefix + "sasl.login.callback.handler.class",
                OAuthBearerLoginCallbackHandler.class.getName());
          }
        });
    return configs;
  }

  private int start(int id, Map<String, String> shared) throws Exception {
    Map<String, String> configs = new HashMap<>(shared);
    configs.put("node.id", "" + id);
    configs.put("log.dirs", directory.resolve("node" + id).toString());
    configs.put(
        "listeners",
        "B://127.0.0.1:%d,C://127.0.0.1:%d".formatted(ports.get(id), ports.get(3 + id)));
    var format = new FormatOptions(clusterId, FormatOptions.Voters.DEFAULT, "");
    nodes.put(id, BrokerProcess.start(configs, format.withScram(SaslNode.SCRAM_USERS)));
    return id;
  }
}
