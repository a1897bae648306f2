package dev.tidemark.cli.health;

import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.common.WaitNotice;
import dev.tidemark.config.HostPort;
import dev.tidemark.metadata.LastBackup;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.diagnosis.BootstrapChecks;
import dev.tidemark.server.diagnosis.Cause;
import dev.tidemark.server.diagnosis.Diagnosis;
import dev.tidemark.server.diagnosis.Doctor;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark doctor}. */
@Command(
    name = "doctor",
    description =
        "Checks brokers, disks, replication and contracts, and says how to fix each problem.")
public final class DoctorCommand implements Callable<Integer> {

  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin OutputOptions output = new OutputOptions();

  @Option(
      names = "--fail-on",
      paramLabel = "SEVERITY",
      description =
          "Exit with 1 on a finding of at least this severity: critical (default), warning or info.")
  Severity failOn = Severity.CRITICAL;

  @Option(names = "--all", description = "Also list common trade-offs, with severity INFO.")
  boolean all;

  @Override
  public Integer call() throws CommandException, IOException {
    Diagnosis everything;
    WaitNotice notice = WaitNotice.start(bootstrap.calls());
    try (notice) {
      Caller caller = bootstrap.caller();
      ClusterCalls calls = bootstrap.calls();
      List<HostPort> servers = bootstrap.allServers();
      // Beside the survey, so that a server that hangs costs its timeout only once.
      var separate =
          ClusterCalls.async(() -> BootstrapChecks.run(caller, servers, bootstrap::asOption));
      Diagnosis ofOne =
          SchemaChecks.addTo(Doctor.diagnose(calls), calls).withOptions(bootstrap.asOption());
      everything = separate.join().map(ofOne::withFirst).orElse(ofOne);
    }
    Diagnosis shown = all || failOn == Severity.INFO ? everything : everything.withoutInfo();
    output.print(shown, () -> printText(shown, everything.causes().size() - shown.causes().size()));
    return shown.causes().stream().anyMatch(one -> one.severity().compareTo(failOn) <= 0)
        ? ExitCodes.FAILURE
        : ExitCodes.OK;
  }

  private static void printText(Diagnosis diagnosis, int hidden) {
    for (Cause cause : diagnosis.causes()) {
      System.out.printf(
          "%s %s %s: %s%n",
          cause.severity(), cause.check(), cause.subject(), TextTable.escape(cause.message()));
      cause.consequences().forEach(line -> System.out.println("  - " + TextTable.escape(line)));
      System.out.printf("  %s%n  $ %s%n%n", cause.remedy(), cause.command());
    }
    diagnosis.unknown().forEach(line -> System.out.println("Not checked: " + line));
    if (diagnosis.tolerance() != null) {
      System.out.println(diagnosis.tolerance().statement());
    }
    LastBackup backup = diagnosis.lastBackup();
    if (backup != null) {
      System.out.printf(
          "The last complete backup is %s old.%n",
          Phrases.duration(Math.max(0, backup.ageMs()) / 1000));
    }
    System.out.printf(
        "Brokers: %d. Partitions: %d. Findings: %d%s.%n",
        diagnosis.brokers(),
        diagnosis.partitions(),
        diagnosis.causes().size(),
        hidden == 0 ? "" : "; --all adds " + hidden + " of severity INFO");
  }
}
