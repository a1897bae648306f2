package dev.tidemark.cli;

import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code tidemark completion}. */
@Command(
    name = "completion",
    description = "Prints a bash completion script. Load it with: source <(tidemark completion)")
final class CompletionCommand implements Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    String script = AutoComplete.bash("tidemark", spec.root().commandLine());
    // picocli turns off bash's fallback to file names, which --config and --data-dir need.
    System.out.print(script.replace("compopt +o default", "compopt -o default"));
  }
}
