package dev.tidemark.cli.cluster;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;

/** Broker lookups and checks that several commands use. */
public final class Brokers {
  private static final int ALTER_TIMEOUT_MS = 30_000;

  private Brokers() {}

  /** Returns the ids of the unfenced brokers in ascending order. */
  public static List<Integer> ids(Admin admin) throws CommandException, InterruptedException {
    return AdminCommand.await(admin.describeCluster().nodes()).stream()
        .map(Node::id)
        .sorted()
        .toList();
  }

  /** Whether {@code auto.create.topics.enable} is set on the first unfenced broker. */
  public static boolean autoCreatesTopics(Admin admin)
      throws CommandException, InterruptedException {
    List<Integer> serving = ids(admin);
    if (serving.isEmpty()) {
      return false;
    }
    ConfigResource broker =
        new ConfigResource(ConfigResource.Type.BROKER, String.valueOf(serving.get(0)));
    Config config;
    try {
      config = AdminCommand.await(admin.describeConfigs(List.of(broker)).all()).get(broker);
    } catch (CommandException e) {
      if (e.getCause() instanceof AuthorizationException) {
        return true; // the default; writing needs no permission on the cluster
      }
      throw e;
    }
    ConfigEntry entry = config == null ? null : config.get("auto.create.topics.enable");
    return entry == null || Boolean.parseBoolean(entry.value());
  }

  /**
   * Fails unless all of these brokers are unfenced. Without this check, the admin client would wait
   * a minute for a missing broker.
   */
  public static void requireAll(Admin admin, Collection<Integer> required)
      throws CommandException, InterruptedException {
    List<Integer> serving = ids(admin);
    for (int id : required) {
      if (!serving.contains(id)) {
        throw CommandException.failed(
            "broker "
                + id
                + " is unknown or fenced; the available brokers are "
                + serving.stream().map(String::valueOf).collect(Collectors.joining(", "))
                + "; correct --broker, or start the broker");
      }
    }
  }

  public static ConfigResource resource(int brokerId) {
    return new ConfigResource(ConfigResource.Type.BROKER, String.valueOf(brokerId));
  }

  /** Sets a dynamic config of a broker that is down, to which the admin client would send it. */
  public static void setWhileDown(
      Admin admin, ClusterCalls calls, int brokerId, String key, String value)
      throws CommandException, InterruptedException {
    // The broker may have been the bootstrap server.
    AdminCommand.await(admin.describeCluster().nodes()).stream()
        .filter(node -> node.id() != brokerId)
        .findFirst()
        .ifPresent(calls::prefer);
    var request = AdminRequests.alterConfig(ConfigResource.Type.BROKER, "" + brokerId, key, value);
    try {
      var response = (IncrementalAlterConfigsResponseData) calls.any(request, ALTER_TIMEOUT_MS);
      for (var result : response.responses()) {
        ClusterCalls.check("Setting " + key, result.errorCode(), result.errorMessage());
      }
    } catch (IOException e) {
      throw CommandException.failed(e);
    }
  }

  /** Sets a dynamic config of a running broker, or of the cluster. */
  public static void set(Admin admin, ConfigResource resource, String key, String value)
      throws CommandException, InterruptedException {
    AlterConfigOp set = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
    AdminCommand.await(admin.incrementalAlterConfigs(Map.of(resource, List.of(set))).all());
  }
}
