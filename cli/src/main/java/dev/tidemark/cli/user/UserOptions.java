package dev.tidemark.cli.user;

import dev.tidemark.cli.common.CommandException;
import java.util.List;
import java.util.Locale;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options that select a user and SCRAM mechanisms. */
final class UserOptions {
  @Parameters(paramLabel = "NAME", description = "The user, without the prefix User:.")
  String name = "";

  @Option(
      names = "--mechanism",
      paramLabel = "NAME",
      description = "SCRAM-SHA-256 or SCRAM-SHA-512. Default: both.")
  @Nullable String mechanism;

  List<ScramMechanism> mechanisms() throws CommandException {
    if (mechanism == null) {
      return List.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512);
    }
    ScramMechanism named = ScramMechanism.fromMechanismName(mechanism.toUpperCase(Locale.ROOT));
    if (named == ScramMechanism.UNKNOWN) {
      throw CommandException.usage(
          "--mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512; PLAIN users are set in server.properties");
    }
    return List.of(named);
  }
}
