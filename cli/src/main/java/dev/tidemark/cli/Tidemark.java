package dev.tidemark.cli;

import dev.tidemark.cli.acl.Denial;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.StandardOutput;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.dev.DevOptions;
import dev.tidemark.cli.dev.DevRun;
import dev.tidemark.cli.node.ServerOptions;
import dev.tidemark.cli.node.ServerRun;
import dev.tidemark.cli.schema.RegistryOptions;
import dev.tidemark.config.NearestName;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.server.ServerLogging;
import dev.tidemark.server.net.NameCache;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * The main class. When {@code dev} or {@code server} is given only common options, it is run
 * without picocli, which would take a large part of the startup time.
 */
public final class Tidemark {
  private static final char UNDECODABLE = 0xfffd;

  private Tidemark() {}

  /** Runs one command and exits with 0 on success, 1 on failure or 2 on a usage error. */
  public static void main(String[] args) {
    NameCache.shorten();
    int code = run(List.of(args));
    System.out.flush();
    System.err.flush();
    System.exit(code);
  }

  static int run(List<String> args) {
    try {
      if (args.stream().anyMatch(word -> word.indexOf(UNDECODABLE) >= 0)
          && !"UTF-8".equals(System.getProperty("sun.jnu.encoding"))) {
        throw CommandException.usage(
            "an argument is not valid in this locale's encoding; set LC_ALL to a UTF-8 locale that 'locale -a' lists");
      }
      Integer code = runFast(args);
      if (code != null) {
        return code;
      }
      int parsed = runParsed(args);
      // A listing that did not fit on the disk must not pass for a complete one.
      return parsed == ExitCodes.OK
              && !List.of("server", "dev").contains(args.get(0))
              && System.out.checkError()
          ? StandardOutput.exitCodeAfterFailure()
          : parsed;
    } catch (CommandException failure) {
      return report(failure);
    }
  }

  /**
   * Runs {@code dev} or {@code server} without picocli and returns the exit code; null if the
   * arguments need picocli.
   */
  private static @Nullable Integer runFast(List<String> args) throws CommandException {
    if (args.isEmpty()) {
      return null;
    }
    List<String> rest = args.subList(1, args.size());
    return switch (args.get(0)) {
      case "dev" -> {
        DevOptions options = DevOptions.parsePlain(rest);
        yield options == null ? null : DevRun.run(options);
      }
      case "server" -> {
        ServerOptions options = ServerOptions.parsePlain(rest);
        yield options == null ? null : ServerRun.run(options);
      }
      default -> null;
    };
  }

  private static int runParsed(List<String> args) {
    ServerLogging.quiet();
    return execute(args);
  }

  /** Runs a command through picocli, without changing the logging configuration. */
  static int execute(List<String> given) {
    List<String> args;
    try {
      args = ArgumentFiles.expand(given);
    } catch (CommandException failure) {
      return report(failure);
    }
    CommandLine line = RootCommand.parserFor(args);
    line.setExpandAtFiles(false);
    line.setCaseInsensitiveEnumValuesAllowed(true);
    line.setUsageHelpAutoWidth(true);
    line.setParameterExceptionHandler((error, _) -> {
      System.err.println(
          "tidemark: "
              + TextTable.escape(usageErrorText(error))
              + "; see '"
              + error.getCommandLine().getCommandSpec().qualifiedName()
              + " --help'");
      return ExitCodes.USAGE;
    });
    line.setExecutionExceptionHandler((failure, command, _) -> report(explained(command, failure)));
    return line.execute(args.toArray(new String[0]));
  }

  private static CommandException explained(CommandLine command, Exception failure) {
    return Denial.explain(command.getCommandSpec(), failure)
        .map(remedy -> CommandException.failed(FailureText.clause(failure) + "; " + remedy))
        .orElse(
            failure instanceof CommandException known
                ? known
                : failure instanceof RegistryException registry
                    ? RegistryOptions.failed(registry)
                    : CommandException.failed(FailureText.of(failure)));
  }

  private static String usageErrorText(CommandLine.ParameterException error) {
    if (error instanceof CommandLine.UnmatchedArgumentException unmatched
        && !unmatched.isUnknownOption()
        && !error.getCommandLine().getSubcommands().isEmpty()) {
      String given = unmatched.getUnmatched().get(0);
      String nearest = NearestName.find(given, error.getCommandLine().getSubcommands().keySet());
      return "unknown command '"
          + given
          + (nearest == null ? "'" : "'; did you mean '" + nearest + "'?");
    }
    if (error instanceof CommandLine.UnmatchedArgumentException unmatched
        && maySplitASecret(error.getCommandLine())) {
      String first = unmatched.getUnmatched().get(0);
      return (first.matches("--[a-z-]+")
              ? "unknown option '" + first + "'"
              : "there are stray arguments, which are not shown since they may be part of a password")
          + "; put a value with spaces in quotes, also in an @FILE";
    }
    return FailureText.of(error).replace("option option", "option");
  }

  private static boolean maySplitASecret(CommandLine command) {
    CommandLine root = command;
    while (root.getParent() != null) {
      root = root.getParent();
    }
    CommandLine.ParseResult parsed = root.getParseResult();
    return parsed == null
        || parsed.expandedArgs().stream()
            .anyMatch(word -> word.matches("(?is).*(password|secret|jaas\\.config)=.*"));
  }

  private static int report(CommandException failure) {
    ("tidemark: " + failure.getMessage())
        .lines()
        .map(TextTable::escape)
        .forEach(System.err::println);
    return failure.exitCode();
  }
}
