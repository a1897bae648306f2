package dev.tidemark.cli.losttail;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.server.survey.LostTailCalls;
import dev.tidemark.server.survey.LostTailId;
import java.io.IOException;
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
      LostTailId unused = LostTailLookup.parse(name);
    }
  }

  @Override
  protected void run(Admin admin) throws CommandException, IOException, InterruptedException {
    for (String name : names) {
      LostTailId id = LostTailLookup.parse(name);
      new LostTailCalls(bootstrap.caller()).drop(LostTailLookup.broker(admin, id), id);
      System.out.println("Dropped " + id + ".");
    }
  }
}
