package dev.tidemark.cli.user;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.config.EditedText;
import dev.tidemark.server.declared.PasswordSource;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code tidemark user set}. The password is not an argument, because other users could read it in
 * the process list.
 */
@Command(
    name = "set",
    description =
        "Creates a SCRAM user or changes its password, which is read from the terminal or standard input.")
final class UserSetCommand extends AdminCommand {
  private static final int MIN_ITERATIONS = 4096;
  private static final int MAX_ITERATIONS = 16_384;
  private static final int MAX_PASSWORD_BYTES = 1 << 20;

  @Mixin UserOptions user = new UserOptions();

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description = "Reads the password from the first line of this file.")
  @Nullable Path passwordFile;

  @Option(
      names = "--iterations",
      paramLabel = "COUNT",
      description = "From 4096 to 16384. Default: ${DEFAULT-VALUE}.")
  int iterations = MIN_ITERATIONS;

  private List<ScramMechanism> mechanisms = List.of();
  private String password = "";

  @Override
  protected void validateArguments() throws CommandException {
    mechanisms = user.mechanisms();
    if (iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS) {
      throw CommandException.usage("--iterations must be from 4096 to 16384");
    }
    // Kafka's SCRAM messages allow only ASCII names, so a user with any other name could never log
    // in.
    if (!user.name.matches("\\p{ASCII}+") || user.name.startsWith("User:")) {
      throw CommandException.usage("give the user's name in ASCII, without the prefix User:");
    }
    String read;
    try {
      read = readPassword();
    } catch (IOException e) {
      throw CommandException.failed("the password cannot be read: " + FailureText.of(e));
    }
    if (read == null || read.isEmpty()) {
      throw CommandException.usage(
          "the password is empty; type it, pipe it to standard input, or give --password-file");
    }
    if (!read.equals(read.strip())) {
      System.err.println("The password starts or ends with whitespace, which is kept.");
    }
    password = read;
  }

  // System.console() is null without a terminal on Java 25.
  @SuppressWarnings("SystemConsoleNull")
  private @Nullable String readPassword() throws IOException, CommandException {
    if (passwordFile != null) {
      return new PasswordSource.File(passwordFile).read(Map.of());
    }
    Console terminal = System.console();
    if (terminal == null) {
      return firstInputLine();
    }
    char[] typed = terminal.readPassword("Password for %s: ", user.name);
    if (typed != null && !Arrays.equals(typed, terminal.readPassword("Again: "))) {
      throw CommandException.failed("the passwords differ; nothing was changed");
    }
    return typed == null ? null : new String(typed);
  }

  private static String firstInputLine() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next = System.in.read();
        next >= 0 && next != '\n' && next != '\r';
        next = System.in.read()) {
      if (line.size() == MAX_PASSWORD_BYTES) {
        throw new IOException("its line is longer than " + MAX_PASSWORD_BYTES + " bytes");
      }
      line.write(next);
    }
    return EditedText.read(new ByteArrayInputStream(line.toByteArray()));
  }

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    for (ScramMechanism mechanism :
        mechanisms) { // a request can change only one credential per user
      var info = new ScramCredentialInfo(mechanism, iterations);
      await(
          admin
              .alterUserScramCredentials(
                  List.of(new UserScramCredentialUpsertion(user.name, info, password)))
              .all());
      System.out.println(
          "Set the " + mechanism.mechanismName() + " password of " + user.name + ".");
    }
  }
}
