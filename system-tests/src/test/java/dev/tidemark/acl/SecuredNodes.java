package dev.tidemark.acl;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Http;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/** Nodes in this process with SASL PLAIN on every listener, an authorizer and an HTTP listener. */
final class SecuredNodes implements AutoCloseable {
  static final List<String> USERS = List.of("node", "admin", "alice", "bob", "dave", "nobody");

  private final Path folder;
  private final List<BrokerProcess> running = new ArrayList<>();
  private final String clusterId = Uuid.randomUuid().toString();
  private final int controllerPort;

  SecuredNodes(Path folder) throws IOException {
    this.folder = folder;
    this.controllerPort = FreePorts.take(1).get(0);
  }

  int controllerPort() {
    return controllerPort;
  }

  static String password(String user) {
    return "pw-of-" + user + "-7f3a";
  }

  private static String login(String user) {
    return "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\""
        .formatted(user, password(user));
  }

  /** {@code roles} is broker, controller or both; the first node must be a controller. */
  BrokerProcess start(String roles, Map<String, String> overrides) throws Exception {
    int id = running.size() + 1;
    List<String> listeners = new ArrayList<>();
    if (roles.contains("broker")) {
      listeners.add("USERS://127.0.0.1:0");
    }
    if (roles.contains("controller")) {
      listeners.add("CONTROLLER://127.0.0.1:" + controllerPort);
    }
    String jaas =
        USERS.stream()
            .map(user -> " user_%s=\"%s\"".formatted(user, password(user)))
            .collect(Collectors.joining("", login("node"), ";"));
    Map<String, String> all = new HashMap<>();
    all.put("node.id", "" + id);
    all.put("process.roles", roles);
    all.put("log.dirs", folder.resolve("node-" + id).toString());
    all.put("listeners", String.join(",", listeners));
    all.put("listener.security.protocol.map", "USERS:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT");
    all.put("controller.listener.names", "CONTROLLER");
    all.put("controller.quorum.bootstrap.servers", "127.0.0.1:" + controllerPort);
    all.put("sasl.enabled.mechanisms", "PLAIN");
    all.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    all.put("sasl.mechanism.controller.protocol", "PLAIN");
    all.put("listener.name.users.plain.sasl.jaas.config", jaas);
    all.put("listener.name.controller.plain.sasl.jaas.config", jaas);
    all.put("connection.failed.authentication.delay.ms", "0");
    all.put("authorizer.class.name", AuthorizerConfigs.STANDARD_AUTHORIZER);
    all.put("super.users", "User:node;User:admin");
    all.put("tidemark.http.listener", "127.0.0.1:0");
    all.put("offsets.topic.num.partitions", "2");
    all.put("transaction.state.log.num.partitions", "2");
    all.put("group.initial.rebalance.delay.ms", "0");
    all.putAll(overrides);
    FormatOptions.Voters voters =
        id == 1 ? FormatOptions.Voters.STANDALONE : FormatOptions.Voters.DEFAULT;
    BrokerProcess node = BrokerProcess.start(all, new FormatOptions(clusterId, voters, ""));
    running.add(node);
    return node;
  }

  Map<String, Object> client(BrokerProcess broker, String user) {
    return new HashMap<>(
        Map.of(
            "bootstrap.servers",
            "127.0.0.1:" + broker.port(),
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.mechanism",
            "PLAIN",
            "sasl.jaas.config",
            login(user) + ";"));
  }

  Path clientFile(BrokerProcess broker, String user) throws IOException {
    return Files.write(
        folder.resolve(user + ".properties"),
        client(broker, user).entrySet().stream().map(Object::toString).toList());
  }

  /** Runs a command line whose arguments contain no spaces. */
  CommandUnderTest run(BrokerProcess broker, String user, String command) throws IOException {
    return CommandUnderTest.against(
        "127.0.0.1:" + broker.port(),
        "",
        command + " --command-config " + clientFile(broker, user));
  }

  /** Runs {@code acl add} as a super user, and waits until all brokers have applied it. */
  void allow(BrokerProcess broker, String user, String options) throws Exception {
    run(broker, "admin", "acl add --principal User:" + user + " " + options).requireSuccess();
    awaitMetadata();
  }

  /** Waits until every node has applied the controller's current metadata. */
  void awaitMetadata() throws Exception {
    long[] offset = {0};
    for (BrokerProcess node : running) {
      offset[0] = Math.max(offset[0], appliedOffset(node));
    }
    for (BrokerProcess node : running) {
      Await.until("the metadata", () -> appliedOffset(node) >= offset[0]);
    }
  }

  private static long appliedOffset(BrokerProcess node) throws Exception {
    return node.query(insight -> insight.applied().offset());
  }

  /** {@code user} is null for no credentials. */
  static HttpResponse<String> http(BrokerProcess node, String method, String path, String user)
      throws Exception {
    return Http.send(
        method,
        "http://127.0.0.1:" + node.httpPort() + path,
        method.equals("POST") && path.endsWith("/records") ? "value".getBytes(UTF_8) : new byte[0],
        user == null ? new String[0] : new String[] {"Authorization", basic(user, password(user))});
  }

  static String basic(String user, String password) {
    return "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(UTF_8));
  }

  @Override
  public void close() throws IOException {
    try {
      for (int i = running.size() - 1; i >= 0; i--) {
        running.get(i).kill();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
