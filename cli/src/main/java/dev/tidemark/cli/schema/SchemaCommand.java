package dev.tidemark.cli.schema;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code tidemark schema}. */
@Command(
    name = "schema",
    description = "Lists, registers, checks and deletes the schemas of a schema registry.",
    subcommands = {
      SchemaListCommand.class,
      SchemaGetCommand.class,
      SchemaRegisterCommand.class,
      SchemaCheckCommand.class,
      SchemaDeleteCommand.class,
      SchemaConfigCommand.class
    })
public final class SchemaCommand implements Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    throw new CommandLine.ParameterException(
        spec.commandLine(),
        "a subcommand is missing: list, get, register, check, delete or config");
  }
}
