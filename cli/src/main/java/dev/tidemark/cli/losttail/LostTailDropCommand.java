package dev.tidemark.cli.losttail;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.server.survey.LostTailCalls;
import dev.tidemark.server.survey.LostTailId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark lost-tail drop}. */
@Command(
    name = "drop",
    description = "Deletes lost tails and their stored records from the brokers, for good.")
final class LostTailDropCommand extends AdminCommand {
  @Parameters(
      paramLabel = "LOST-TAIL",
      arity = "1..*",
      description = "The ids, as shown by 'lost-tail list'.")
  List<String> names = new ArrayList<>();

  @Option(names = "--dry-run", description = "Only say what would be deleted.")
  boolean dryRun;

  @Override
  protected void validateArguments() throws CommandException {
    for (String name : names) {
      LostTailId _ = LostTailLookup.parse(name);
    }
  }

  @Override
  protected void run(Admin admin) throws CommandException, IOException, InterruptedException {
    LostTailCalls calls = new LostTailCalls(bootstrap.caller());
    for (String name : names) {
      LostTailId id = LostTailLookup.parse(name);
      Node broker = LostTailLookup.broker(admin, id);
      Optional<String> warning;
      if (dryRun) {
        warning = warning(id, LostTailLookup.entry(calls, broker, id));
      } else {
        warning = warningIfListed(calls, broker, id);
        calls.drop(broker, id);
      }
      warning.ifPresent(text -> System.err.println("Warning: " + text + "."));
      System.out.println((dryRun ? "Would drop " : "Dropped ") + id + ".");
    }
  }

  /** A list is bounded and needs its own permission, so a drop must not depend on it. */
  private static Optional<String> warningIfListed(LostTailCalls calls, Node broker, LostTailId id) {
    try {
      return warning(id, LostTailLookup.entry(calls, broker, id));
    } catch (CommandException | IOException e) {
      return Optional.of(
          "dropping %s deletes its records for good, and they could not be counted (%s)"
              .formatted(id, FailureText.clause(e)));
    }
  }

  private static Optional<String> warning(LostTailId id, LostTailEntry entry) {
    return switch (entry.state()) {
      case EXACT ->
          Optional.of(
              "dropping %s deletes what is kept of %d %s (offsets %d to %d, %d committed) for good; only those that were replayed or resent remain"
                  .formatted(
                      id,
                      entry.records(),
                      entry.records() == 1 ? "record" : "records",
                      entry.startOffset(),
                      entry.endOffset() - 1,
                      entry.committedRecords()));
      case UNCONFIRMED ->
          Optional.of(
              "broker %d has not rejoined, so its records from offset %d on may be lost; dropping %s removes that from 'doctor' and the alerts"
                  .formatted(entry.ofBroker(), entry.startOffset(), id));
      case GONE -> Optional.empty(); // it holds no records, and nothing more can be learned
    };
  }
}
