package dev.tidemark.cli.broker;

import dev.tidemark.cli.cluster.ClusterState;
import dev.tidemark.cli.cluster.NodeVersions;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.server.survey.HiddenTopics;
import dev.tidemark.server.survey.Reachability;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark broker list}. */
@Command(
    name = "list",
    description =
        "Lists the brokers with their state and their numbers of leaders, replicas and out-of-sync replicas.")
final class BrokerListCommand extends AdminCommand {
  private static final int CONTROLLER_TIMEOUT_MS = 1_500;

  @Mixin OutputOptions output = new OutputOptions();

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    boolean hasController = Reachability.hasController(bootstrap.calls(), CONTROLLER_TIMEOUT_MS);
    ClusterState state = ClusterState.fetch(admin);
    NodeVersions versions = new NodeVersions(bootstrap.caller(), state.brokers(), List.of());
    List<Map<String, @Nullable Object>> documents =
        state.brokers().stream()
            .map(broker -> document(state, broker, hasController, versions))
            .toList();
    if (!hasController) {
      System.err.println(
          "No active controller responded, so this metadata may be stale and the brokers' states are unknown. If this persists, start the controllers that are down.");
    }
    if (Topics.areSomeHidden(bootstrap.calls())) {
      System.err.println(HiddenTopics.CAUSE + "; the counts leave them out.");
    }
    output.print(documents, () -> printText(documents));
  }

  /**
   * Builds one broker's row. Without an active controller, brokers are not fenced when they fail,
   * so an unfenced broker's state is shown as unknown.
   */
  private static Map<String, @Nullable Object> document(
      ClusterState state, Node broker, boolean hasController, NodeVersions versions) {
    int leads = 0;
    int replicas = 0;
    int notInSync = 0;
    for (TopicPartitionInfo partition : state.partitions().values()) {
      Node leader = partition.leader();
      leads += leader != null && leader.id() == broker.id() ? 1 : 0;
      if (ClusterState.ids(partition.replicas()).contains(broker.id())) {
        replicas++;
        notInSync += ClusterState.ids(partition.isr()).contains(broker.id()) ? 0 : 1;
      }
    }
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("broker", broker.id());
    document.put("address", broker.host() + ":" + broker.port());
    document.put("rack", broker.rack());
    document.put("state", broker.isFenced() ? "fenced" : hasController ? "serves" : "unknown");
    document.put("leads", leads);
    document.put("replicas", replicas);
    document.put("notInSync", notInSync);
    document.put("version", versions.of(broker.id()));
    return document;
  }

  private static void printText(List<Map<String, @Nullable Object>> documents) {
    TextTable table =
        new TextTable(
            "BROKER", "ADDRESS", "RACK", "STATE", "LEADS", "REPLICAS", "NOT-IN-SYNC", "VERSION");
    for (Map<String, @Nullable Object> one : documents) {
      List<@Nullable Object> row = new ArrayList<>(one.values());
      table.add(row.toArray());
    }
    table.print();
  }
}
