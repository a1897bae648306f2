package dev.tidemark.cli.transaction;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code tidemark transaction}. */
@Command(
    name = "transaction",
    description = "Lists transactional ids, and aborts hanging transactions.",
    subcommands = {TransactionListCommand.class, TransactionAbortHangingCommand.class})
public final class TransactionCommand implements Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    throw new CommandLine.ParameterException(
        spec.commandLine(), "a subcommand is missing: list or abort-hanging");
  }
}
