package dev.tidemark.server.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Http;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/** Three real brokers for each test class, of which the third has no HTTP listener. */
abstract class HttpCluster {
  static final List<BrokerProcess> BROKERS = new ArrayList<>();
  static Admin admin;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    String controller = "127.0.0.1:" + FreePorts.take(1).get(0);
    FormatOptions format =
        new FormatOptions(Uuid.randomUuid().toString(), FormatOptions.Voters.DEFAULT, "");
    for (int id = 1; id <= 3; id++) {
      Map<String, String> config = new HashMap<>();
      config.put("node.id", "" + id);
      config.put("process.roles", id == 1 ? "broker,controller" : "broker");
      config.put(
          "listeners", "PLAINTEXT://127.0.0.1:0" + (id == 1 ? ",CONTROLLER://" + controller : ""));
      config.put("controller.listener.names", "CONTROLLER");
      config.put("controller.quorum.bootstrap.servers", controller);
      config.put("log.dirs", directory.resolve("broker-" + id).toString());
      config.put("auto.create.topics.enable", "" + (id == 1));
      config.put("transaction.state.log.num.partitions", "1");
      if (id < 3) {
        config.put("tidemark.http.listener", "127.0.0.1:0");
      }
      BROKERS.add(BrokerProcess.start(config, format));
    }
    admin = Admin.create(Map.of("bootstrap.servers", bootstrap()));
    create("input", 1);
  }

  @AfterAll
  static void stop() throws Exception {
    admin.close();
    BROKERS.forEach(BrokerProcess::crash);
    for (BrokerProcess broker : BROKERS) {
      broker.kill();
    }
    BROKERS.clear();
  }

  static String bootstrap() {
    return "127.0.0.1:" + BROKERS.get(0).port();
  }

  static String base(int broker) {
    return "http://127.0.0.1:" + BROKERS.get(broker - 1).httpPort();
  }

  static String records(int broker, String topic) {
    return base(broker) + "/v1/topics/" + topic + "/partitions/0/records";
  }

  static String create(String topic, Integer... replicas) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(replicas))))).all().get();
    for (BrokerProcess broker : BROKERS) {
      Await.until(
          topic, () -> broker.query(node -> node.applied().topics().getTopic(topic) != null));
    }
    return records(1, topic);
  }

  static JsonNode get(String url, int status) throws Exception {
    return OpenApi.check(Http.get(url), status);
  }

  static HttpResponse<String> post(String url, String value) throws Exception {
    return Http.send("POST", url, value.getBytes(UTF_8));
  }

  static JsonNode post(String url, String value, int status) throws Exception {
    return OpenApi.check(post(url, value), status);
  }

  static JsonNode postJson(String url, String json, int status) throws Exception {
    return OpenApi.check(
        Http.send(
            "POST",
            url,
            json.replace('\'', '"').getBytes(UTF_8),
            "Content-Type",
            "application/json; charset=utf-8"),
        status);
  }
}
