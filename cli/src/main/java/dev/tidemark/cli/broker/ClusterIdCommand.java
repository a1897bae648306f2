package dev.tidemark.cli.broker;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark cluster-id}. */
@Command(
    name = "cluster-id",
    description = "Prints the id of a running cluster, which 'format' needs for a new node.")
public final class ClusterIdCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    String id = await(admin.describeCluster().clusterId());
    output.print(Map.of("clusterId", id), () -> System.out.println(id));
  }
}
