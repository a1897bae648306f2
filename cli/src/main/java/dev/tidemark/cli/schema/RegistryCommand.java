package dev.tidemark.cli.schema;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.client.RegistryClient;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A command that calls a schema registry, and no broker. */
abstract class RegistryCommand implements Callable<Integer> {
  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin RegistryOptions registry = new RegistryOptions();
  @Mixin OutputOptions output = new OutputOptions();

  abstract void run(RegistryClient client) throws CommandException;

  @Override
  public Integer call() throws CommandException {
    run(registry.client(bootstrap));
    return ExitCodes.OK;
  }

  static String pathOf(String subject) throws CommandException {
    if (subject.isEmpty() || subject.matches("\\.\\.?")) {
      throw CommandException.usage(
          "the subject is missing; a topic's values usually have the subject TOPIC-value");
    }
    return "/subjects/" + RegistryClient.encode(subject);
  }

  /** A new subject is no error, but a mistyped one looks the same. */
  static void warnIfNew(RegistryClient client, String subject) throws CommandException {
    try {
      JsonNode _ = client.get(pathOf(subject) + "/versions");
    } catch (RegistryException e) {
      if (e.error() != RegistryError.SUBJECT_NOT_FOUND) {
        throw e;
      }
      System.err.println(
          "Warning: the subject "
              + TextTable.escape(subject)
              + " has no schema yet; see 'tidemark schema list'.");
    }
  }

  static void printLine(String text) {
    System.out.println(TextTable.escape(text));
  }
}
