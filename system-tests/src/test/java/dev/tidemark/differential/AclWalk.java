package dev.tidemark.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** Sets up one node with an authorizer, Kafka or Tidemark, and sends it every {@link AclCase}. */
final class AclWalk implements AutoCloseable {
  private static final String PASSWORD = "walk-password";
  private static final String PLAIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required";
  private static final String ADMIN_LOGIN =
      PLAIN + " username=\"admin\" password=\"" + PASSWORD + "\"";

  private final List<AclCase> cases;
  private final List<Integer> ports;
  private final Map<String, WireConnection> connections = new HashMap<>();
  private final Map<String, String> topicIds = new HashMap<>();

  /** A response, or {@code {connection: closed}}. */
  record Result(AclCase asked, String user, JsonNode response) {
    String name() {
      return asked.name() + " as " + user;
    }
  }

  AclWalk(List<AclCase> cases) throws IOException {
    this.cases = cases;
    this.ports = FreePorts.take(4);
  }

  /** Broker and controller each have a listener with SASL and one without. */
  int port(boolean controller, boolean anonymous) {
    return ports.get((controller ? 2 : 0) + (anonymous ? 1 : 0));
  }

  Map<String, String> serverProperties() {
    String jaas =
        users()
            .map(user -> " \"user_" + user + "\"=\"" + PASSWORD + "\"")
            .collect(Collectors.joining("", ADMIN_LOGIN, " user_admin=\"" + PASSWORD + "\";"));
    Map<String, String> all = new TreeMap<>();
    all.put("node.id", "1");
    all.put("process.roles", "broker,controller");
    all.put(
        "listeners",
        "USERS://127.0.0.1:%d,OPEN://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d,OPENCONTROLLER://127.0.0.1:%d"
            .formatted(ports.toArray()));
    all.put(
        "listener.security.protocol.map",
        "USERS:SASL_PLAINTEXT,OPEN:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,OPENCONTROLLER:PLAINTEXT");
    all.put("inter.broker.listener.name", "USERS");
    all.put("controller.listener.names", "CONTROLLER,OPENCONTROLLER");
    all.put("controller.quorum.bootstrap.servers", "127.0.0.1:" + port(true, false));
    all.put("sasl.enabled.mechanisms", "PLAIN");
    all.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    all.put("sasl.mechanism.controller.protocol", "PLAIN");
    all.put("listener.name.users.plain.sasl.jaas.config", jaas);
    all.put("listener.name.controller.plain.sasl.jaas.config", jaas);
    all.put("authorizer.class.name", AuthorizerConfigs.STANDARD_AUTHORIZER);
    all.put("super.users", "User:admin");
    for (String type : List.of("consumer", "share", "streams")) {
      all.put("group." + type + ".assignment.interval.ms", "0");
    }
    all.put("group.streams.initial.rebalance.delay.ms", "0");
    all.put("share.coordinator.state.topic.min.isr", "1");
    for (String topic :
        List.of("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")) {
      all.put(topic + ".num.partitions", "1");
      all.put(topic + ".replication.factor", "1");
    }
    all.put("transaction.state.log.min.isr", "1");
    return all;
  }

  private Stream<String> users() {
    return cases.stream().flatMap(one -> one.users().stream()).distinct();
  }

  /** Creates the resources and the ACLs, and waits until the broker has them. */
  void prepare() throws Exception {
    try (Admin admin =
        Admin.create(
            Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + port(false, false),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                ADMIN_LOGIN + ";"))) {
      List<AclBinding> acls = users().flatMap(user -> AclCase.aclsOf(user).stream()).toList();
      admin.createAcls(acls).all().get();
      Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
      for (String topic : List.of("orders", "hidden")) {
        topicIds.put(
            topic,
            admin
                .createTopics(List.of(new NewTopic(topic, 1, (short) 1)))
                .topicId(topic)
                .get()
                .toString());
        offsets.put(new TopicPartition(topic, 0), new OffsetAndMetadata(0));
      }
      // The offsets topic is created last, so a broker that has it has everything before it.
      admin.listConsumerGroupOffsets("team").all().get();
      admin.alterConsumerGroupOffsets("team", offsets).all().get();
      admin.alterConsumerGroupOffsets("hidden", offsets).all().get();
      // In this order, so that "txn" never gets producer id 0, which Masking treats as no id.
      admin.fenceProducers(List.of("hidden")).all().get();
      admin.fenceProducers(List.of("txn")).all().get();
    }
    Await.until(
        "an assignment in group modern",
        () -> {
          sendRequest(find("consumer-heartbeat.v1"), "admin");
          return sendRequest(find("consumer-describe.v1"), "admin").findValue("topicName") != null;
        });
    Await.until(
        "an assignment in group queue",
        () -> {
          sendRequest(find("share-heartbeat.v1"), "admin");
          return sendRequest(find("share-describe.v1"), "admin").findValue("topicName") != null;
        });
    sendRequest(find("share-alter.v0"), "admin");
    sendRequest(find("streams-heartbeat.v1"), "admin");
  }

  private AclCase find(String name) {
    return cases.stream().filter(one -> one.name().equals(name)).findFirst().orElseThrow();
  }

  List<Result> run() throws IOException {
    List<Result> results = new ArrayList<>();
    for (AclCase one : cases) {
      for (String user : one.users()) {
        results.add(new Result(one, user, sendRequest(one, user)));
      }
    }
    return results;
  }

  private JsonNode sendRequest(AclCase one, String user) throws IOException {
    String key = user + one.atController();
    WireConnection wire = connections.remove(key);
    if (wire == null) {
      wire = connect(one.atController(), user);
    }
    JsonNode response =
        call(wire, one.api(), one.version(), ScriptFrames.filledIn(one.body(), topicIds));
    if (response.has("connection") || one.flags().contains("alone")) {
      wire.close();
    } else {
      connections.put(key, wire);
    }
    String text = response.toString();
    for (Map.Entry<String, String> topic : topicIds.entrySet()) {
      text = text.replace(topic.getValue(), "id of " + topic.getKey());
    }
    return MessageJson.parse(text);
  }

  private WireConnection connect(boolean controller, String user) throws IOException {
    boolean anonymous = user.equals(AclCase.ANONYMOUS);
    WireConnection wire = new WireConnection(port(controller, anonymous));
    if (!anonymous) {
      call(wire, ApiKeys.SASL_HANDSHAKE, (short) 1, "{mechanism: 'PLAIN'}");
      String login = "{authBytes: '\\u0000%s\\u0000%s'}".formatted(user, PASSWORD);
      assertThat(
              call(wire, ApiKeys.SASL_AUTHENTICATE, (short) 1, login).path("errorCode").asInt(-1))
          .as("the login of %s", user)
          .isZero();
    }
    return wire;
  }

  private static JsonNode call(WireConnection wire, ApiKeys api, short version, String body)
      throws IOException {
    RequestHeader header = new RequestHeader(api, version, "walk", 1);
    wire.send(
        RequestUtils.serialize(
            header.data(), header.headerVersion(), MessageJson.request(api, body), version));
    Optional<ByteBuffer> frame = wire.receive();
    return frame.isEmpty()
        ? MessageJson.object().put("connection", "closed")
        : MessageJson.response(AbstractResponse.parseResponse(frame.get(), header).data(), version);
  }

  static boolean isDenial(JsonNode response) {
    return Stream.of("errorCode", "partitionErrorCode")
        .flatMap(field -> response.findValues(field).stream())
        .anyMatch(code ->
            Errors.forCode((short) code.asInt()).exception() instanceof AuthorizationException);
  }

  /** The results that contradict their case. */
  static List<String> violations(List<Result> results) {
    List<String> violations = new ArrayList<>();
    for (Result result : results) {
      AclCase asked = result.asked();
      String text = result.response().toString();
      boolean authorized = asked.authorizes(result.user());
      boolean asExpected =
          asked.shown().isEmpty()
              ? isDenial(result.response()) == (!authorized || asked.flags().contains("partly"))
              : text.contains(asked.shown()) == authorized;
      boolean leaks =
          text.contains("hidden")
              && !asked.body().contains("hidden")
              && !result.user().contains("cluster");
      if (!asExpected || leaks) {
        violations.add(result.name() + ": " + text);
      }
    }
    return violations;
  }

  @Override
  public void close() throws IOException {
    for (WireConnection wire : connections.values()) {
      wire.close();
    }
  }
}
