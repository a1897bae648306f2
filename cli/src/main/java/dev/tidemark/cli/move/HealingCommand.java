package dev.tidemark.cli.move;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.healing.HealingStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.server.call.SnapshotCall;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark healing}. */
@Command(name = "healing", description = "Shows what healing does, and why.")
public final class HealingCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Override
  protected void run(Admin admin) throws CommandException, IOException, InterruptedException {
    Node healer =
        await(admin.describeCluster().nodes()).stream()
            .min(Comparator.comparingInt(Node::id))
            .orElseThrow(
                () -> CommandException.failed("no broker is serving; see 'tidemark doctor'"));
    SnapshotQuery nothingElse = new SnapshotQuery(List.of(), null, Long.MAX_VALUE, false);
    HealingStatus status =
        SnapshotCall.fetch(bootstrap.calls().caller(), healer, nothingElse, ClusterCalls.TIMEOUT_MS)
            .map(ReplicationSnapshot::healing)
            .orElse(HealingStatus.off(List.of()));
    output.print(status, () -> printText(status));
  }

  private static void printText(HealingStatus status) {
    System.out.printf("Healing is %s: %s.%n", status.state(), status.reason());
    status.obstacles().forEach(one -> System.out.printf("It needs you: %s.%n", one));
    if (!status.actions().isEmpty()) {
      TextTable table = new TextTable("STARTED", "PARTITIONS", "SIZE", "REASON");
      status
          .actions()
          .forEach(one ->
              table.add(
                  Instant.ofEpochSecond(one.timestampMs() / 1_000),
                  one.partitions(),
                  MoveText.bytes(one.bytes()),
                  one.reason()));
      table.print();
    }
  }
}
