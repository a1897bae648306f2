package dev.tidemark.cli.apply;

import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.server.declared.ClusterReader;
import dev.tidemark.server.declared.Declaration;
import dev.tidemark.server.declared.DeclarationException;
import dev.tidemark.server.declared.DeclarationText;
import dev.tidemark.server.declared.Kind;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark export}. */
@Command(
    name = "export",
    description =
        "Prints the topics, users, ACLs and quotas of a Tidemark or Kafka cluster as a file for 'tidemark apply'.")
public final class ExportCommand extends AdminCommand {
  @Option(
      names = "--only",
      paramLabel = "SECTION",
      split = ",",
      description = "Print only these sections: topics, users, acls or quotas.")
  Set<Kind> only = EnumSet.noneOf(Kind.class);

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    Set<Kind> wanted = EnumSet.noneOf(Kind.class);
    (only.isEmpty() ? EnumSet.allOf(Kind.class) : only).forEach(one -> wanted.add(one.section()));
    Declaration cluster;
    try {
      cluster = new ClusterReader(admin).read(wanted);
    } catch (DeclarationException e) {
      throw ApplyCommand.failed(e);
    }
    if (wanted.contains(Kind.TOPICS) && Topics.areSomeHidden(bootstrap.calls())) {
      System.err.println("Warning: the topics that this user may not describe are left out.");
    }
    wanted.removeAll(cluster.sections());
    for (Kind missing : wanted) {
      System.err.printf(
          "The cluster %s, so there are no %s.%n",
          missing == Kind.ACLS ? "has no authorizer" : "is too old to list them", missing);
    }
    // The file is UTF-8 in every locale.
    System.out.writeBytes(DeclarationText.of(cluster).getBytes(StandardCharsets.UTF_8));
    System.out.flush();
  }
}
