package dev.tidemark.cli.broker;

import dev.tidemark.cli.cluster.ClusterState;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code tidemark broker unregister}. */
@Command(
    name = "unregister",
    description = "Removes the registration of a stopped broker that has no replicas.")
final class BrokerUnregisterCommand extends AdminCommand {
  @Parameters(paramLabel = "ID", description = "The broker's id.")
  int id;

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    ClusterState state = ClusterState.fetch(admin);
    state.requireRegistered(id);
    state.requireComplete(bootstrap.calls());
    Map<?, ?> replicas = state.replicas(id);
    if (!replicas.isEmpty()) {
      throw CommandException.failed(
          "broker %d still has replicas (%d); move them with 'tidemark broker drain %d' first"
              .formatted(id, replicas.size(), id));
    }
    if (state.serving().contains(id)) {
      throw CommandException.failed(
          "broker " + id + " is still running and would register again; stop it first");
    }
    Void unused = await(admin.unregisterBroker(id).all());
    System.out.println("Unregistered broker " + id + ".");
  }
}
