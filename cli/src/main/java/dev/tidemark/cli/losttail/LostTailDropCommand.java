package dev.tidemark.cli.losttail;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code tidemark lost-tail drop}. */
@Command(
    name = "drop",
    description = "Deletes lost tails and their stored records from the brokers.")
final class LostTailDropCommand extends AdminCommand {
  @Parameters(
      paramLabel = "LOST-TAIL",
      arity = "1..*",
      description = "The ids, as shown by 'lost-tail list'.")
  List<String> names = new ArrayList<>();

  @Override
  protected void validateArguments() throws CommandException {
    for (String name : names) {
      LostTailId unused = LostTailId.parse(name);
    }
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    for (String name : names) {
      LostTailId id = LostTailId.parse(name);
      new LostTailCalls(bootstrap.caller()).drop(LostTailCalls.broker(admin, id), id);
      System.out.println("Dropped " + id + ".");
    }
  }
}
