package dev.tidemark.cli.transaction;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.HangingTransaction;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark transaction abort-hanging}. */
@Command(
    name = "abort-hanging",
    description =
        "Aborts the transactions that are open in a partition but unknown to every coordinator.")
final class TransactionAbortHangingCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Option(names = "--dry-run", description = "Only list them.")
  boolean dryRun;

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    List<HangingTransaction> hanging = find();
    TextTable table = new TextTable("PARTITION", "START-OFFSET", "PRODUCER-ID", "RESULT");
    for (HangingTransaction one : hanging) {
      if (!dryRun) {
        AbortTransactionSpec abort =
            new AbortTransactionSpec(
                one.topicPartition(),
                one.producerId(),
                one.producerEpoch(),
                Math.max(0, one.coordinatorEpoch()));
        await(admin.abortTransaction(abort).all());
      }
      table.add(
          one.topicPartition(),
          one.startOffset(),
          one.producerId(),
          dryRun ? "hanging" : "aborted");
    }
    output.print(
        hanging,
        hanging.isEmpty()
            ? () -> System.out.println("There are no hanging transactions.")
            : table::print);
  }

  private List<HangingTransaction> find() throws CommandException {
    try {
      ClusterCalls calls = bootstrap.calls();
      Survey survey = Survey.take(calls);
      survey.requireAuthorized();
      survey.requireSnapshots("transaction abort-hanging");
      return HangingTransaction.findAll(calls, survey);
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot determine which transactions are hanging: " + FailureText.of(e), e);
    }
  }
}
