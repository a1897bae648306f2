package dev.tidemark.cli.apply;

import dev.tidemark.cli.cluster.Brokers;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.config.EditedText;
import dev.tidemark.server.declared.Change;
import dev.tidemark.server.declared.ClusterReader;
import dev.tidemark.server.declared.Declaration;
import dev.tidemark.server.declared.DeclarationException;
import dev.tidemark.server.declared.DeclarationFile;
import dev.tidemark.server.declared.Kind;
import dev.tidemark.server.declared.Plan;
import dev.tidemark.server.declared.ScramLogins;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark apply}. */
@Command(
    name = "apply",
    description =
        "Makes the topics, users, ACLs and quotas match a YAML file. Prints the difference and validates all of it before the first change.")
public final class ApplyCommand extends AdminCommand {
  private static final String STANDARD_INPUT = "-";

  @Parameters(paramLabel = "FILE", description = "The file, or - for standard input.")
  String file = "";

  @Option(
      names = "--dry-run",
      description = "Print and validate the difference, and change nothing.")
  boolean dryRun;

  @Option(
      names = "--fail-on-drift",
      description = "Like --dry-run, and exit with 3 if there is a difference.")
  boolean failsOnDrift;

  @Option(
      names = "--prune",
      paramLabel = "KIND",
      split = ",",
      description =
          "Delete what the file lacks, of these kinds: ${COMPLETION-CANDIDATES}. Default: delete nothing.")
  Set<Kind> pruned = EnumSet.noneOf(Kind.class);

  @Option(
      names = "--allow-data-loss",
      description = "Also make changes that can drop records, such as a shorter retention.")
  boolean allowsDataLoss;

  @Option(
      names = "--set-passwords",
      description = "Set the password of every user in the file, without comparing it first.")
  boolean setsPasswords;

  @Option(
      names = "--fit",
      description =
          "For a trial cluster: give a topic at most one replica per broker, and leave out the users and ACLs if there is no authorizer.")
  boolean fits;

  @Mixin OutputOptions output = new OutputOptions();

  private @Nullable Declaration declaration;

  @Override
  protected void validateArguments() throws CommandException {
    try {
      declaration =
          file.equals(STANDARD_INPUT)
              ? DeclarationFile.parse(EditedText.read(System.in), "standard input", Path.of(""))
              : DeclarationFile.read(Path.of(file));
    } catch (DeclarationException e) {
      throw failed(e);
    } catch (IOException e) {
      throw CommandException.failed("standard input cannot be read: " + FailureText.of(e));
    }
  }

  static CommandException failed(DeclarationException failure) {
    return CommandException.failed(String.valueOf(failure.getMessage()), failure.getCause());
  }

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    Declaration declared = Objects.requireNonNull(declaration);
    var options =
        new Plan.Options(
            pruned, setsPasswords, System.getenv(), ScramLogins.of(bootstrap.clientProperties()));
    try {
      if (fits) {
        declared = declared.fittedTo(Brokers.ids(admin).size());
        if (new ClusterReader(admin).read(Set.of(Kind.ACLS)).sections().isEmpty()) {
          declared = declared.without(Kind.USERS).without(Kind.ACLS);
          pruned.removeAll(Set.of(Kind.USERS, Kind.ACLS));
          System.err.println("The cluster has no authorizer, so any users and ACLs are left out.");
        }
      }
      Plan plan = Plan.validated(admin, declared, options);
      PlanReport report = new PlanReport(plan, declared, output);
      report.printPlan();
      long drops = plan.changes().stream().filter(Change::dropsRecords).count();
      boolean isRefused = drops > 0 && !allowsDataLoss;
      boolean applies = !dryRun && !failsOnDrift && !isRefused;
      if (applies) {
        apply(plan, admin);
      }
      report.printOutcome(applies);
      if (failsOnDrift && !plan.changes().isEmpty()) {
        throw CommandException.drift("the cluster differs from " + file);
      }
      if (isRefused) {
        throw CommandException.failed(
            "%d of the changes can drop records; if that is intended, add --allow-data-loss"
                .formatted(drops));
      }
    } catch (DeclarationException e) {
      throw failed(e);
    }
  }

  private void apply(Plan plan, Admin admin)
      throws CommandException, DeclarationException, InterruptedException {
    for (int id : plan.apply(bootstrap.calls(), await(admin.describeCluster().nodes()))) {
      System.err.printf(
          "Warning: broker %d still lacks some of the changes, and got none for %d s, so another run may find them again; see 'tidemark doctor'.%n",
          id, Plan.PROGRESS_TIMEOUT.toSeconds());
    }
  }
}
