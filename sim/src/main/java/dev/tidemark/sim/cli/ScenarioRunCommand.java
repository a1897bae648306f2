package dev.tidemark.sim.cli;

import dev.tidemark.config.EditedText;
import dev.tidemark.sim.scenario.InvalidScenarioException;
import dev.tidemark.sim.scenario.Scenario;
import dev.tidemark.sim.scenario.ScenarioRun;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tidemark scenario run}. */
@Command(
    name = "run",
    description =
        "Runs scenarios and prints them, with a picture of the replicas after each step. Exit code 0: all passed; 1: a result differs from the file; 2: a file is invalid.")
final class ScenarioRunCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private ShippedScenarios shipped = new ShippedScenarios();

  @Parameters(
      arity = "1..*",
      paramLabel = "FILE",
      description = "Files, or names that 'scenario list' shows.")
  private List<String> files = List.of();

  @Option(names = "--rewrite", description = "Updates the pictures in the files.")
  private boolean rewrite;

  @Option(
      names = {"-q", "--quiet"},
      description = "Prints only one line for each file, and the failures.")
  private boolean quiet;

  @Override
  public Integer call() {
    int code = ScenarioCommand.PASSED;
    for (String file : files) {
      code = Math.max(code, run(shipped.find(file)));
    }
    return code;
  }

  private int run(Path file) {
    PrintWriter out = spec.commandLine().getOut();
    PrintWriter err = spec.commandLine().getErr();
    List<String> output = new ArrayList<>();
    try {
      Scenario scenario =
          Scenario.parse(file.toString(), EditedText.read(Files.newInputStream(file)));
      ScenarioRun.Outcome outcome =
          new ScenarioRun(
                  scenario,
                  line -> {
                    output.add(line);
                    if (!quiet) {
                      out.println(line);
                      out.flush();
                    }
                  })
              .run();
      if (outcome.failure() == null && rewrite) {
        Files.writeString(file, String.join("\n", output));
      }
      boolean passed = outcome.failure() == null && (rewrite || outcome.differences().isEmpty());
      if (quiet) {
        out.println((passed ? "held    " : "FAILED  ") + scenario.title());
        out.flush();
      }
      report(outcome, err);
      return passed ? ScenarioCommand.PASSED : ScenarioCommand.FAILED;
    } catch (NoSuchFileException e) {
      err.println(file + " is neither a file nor a scenario that 'tidemark scenario list' shows");
    } catch (IOException e) {
      err.println(
          file
              + " cannot be read or written: "
              + (e instanceof EditedText.NotTextException ? e.getMessage() : e));
    } catch (InvalidScenarioException e) {
      err.println(e.getMessage());
    }
    return ScenarioCommand.INVALID;
  }

  private void report(ScenarioRun.Outcome outcome, PrintWriter err) {
    if (outcome.failure() != null) {
      err.println(outcome.failure());
    }
    if (!rewrite && !outcome.differences().isEmpty()) {
      outcome.differences().forEach(err::println);
      err.println("If the new picture is right, --rewrite updates the file.");
    }
  }
}
