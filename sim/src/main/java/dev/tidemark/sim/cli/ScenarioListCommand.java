package dev.tidemark.sim.cli;

import dev.tidemark.config.EditedText;
import dev.tidemark.sim.scenario.Mistake;
import dev.tidemark.sim.scenario.Scenario;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code tidemark scenario list}. */
@Command(name = "list", description = "Lists the scenarios that are shipped, with their titles.")
final class ScenarioListCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private ShippedScenarios shipped = new ShippedScenarios();

  @Override
  public Integer call() {
    PrintWriter out = spec.commandLine().getOut();
    try {
      List<Path> files = shipped.all();
      int width = files.stream().mapToInt(f -> ShippedScenarios.name(f).length()).max().orElse(1);
      for (Path file : files) {
        String title =
            Scenario.parse(file.toString(), EditedText.decode(Files.readAllBytes(file))).title();
        out.printf("%-" + width + "s  %s%n", ShippedScenarios.name(file), title);
      }
      out.flush();
      return ScenarioCommand.HELD;
    } catch (IOException e) {
      return refuse("the scenarios cannot be read: " + e);
    } catch (Mistake e) {
      return refuse(String.valueOf(e.getMessage()));
    }
  }

  private int refuse(String why) {
    spec.commandLine().getErr().println(why);
    return ScenarioCommand.MISTAKE;
  }
}
