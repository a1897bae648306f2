package dev.tidemark.cli.acl;

import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandText;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.ResourceType;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/** Explains a failed authorization: who needs what, and the {@code acl add} that grants it. */
public final class Denial {
  private Denial() {}

  /** Returns empty unless a denial is among the causes of the command's failure. */
  public static Optional<String> explain(CommandSpec command, Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof ClusterAuthorizationException) {
        return explain(command, ResourceType.CLUSTER, List.of());
      }
      if (cause instanceof GroupAuthorizationException group) {
        return explain(
            command,
            ResourceType.GROUP,
            group.groupId() == null ? named(command, "--group") : List.of(group.groupId()));
      }
      if (cause instanceof TopicAuthorizationException topic) {
        return explain(command, ResourceType.TOPIC, topics(command, topic));
      }
    }
    return Optional.empty();
  }

  private static Optional<String> explain(
      CommandSpec command, ResourceType type, List<String> names) {
    String name = command.qualifiedName().substring(command.root().name().length()).strip();
    String operations = CommandPermissions.of(name, type);
    if (operations == null || operations.isEmpty()) {
      return Optional.empty();
    }
    Optional<String> principal =
        command.mixins().values().stream()
            .map(CommandSpec::userObject)
            .filter(BootstrapOptions.class::isInstance)
            .findFirst()
            .flatMap(options -> ((BootstrapOptions) options).principal());
    String kind = type.name().toLowerCase(Locale.ROOT);
    return Optional.of(
        "%s needs %s on %s%s; unless a deny ACL applies, an administrator grants that with: tidemark acl add --principal %s --operation %s %s"
            .formatted(
                principal.orElse("this user"),
                operations.replace(",", " and "),
                names.isEmpty() ? "the cluster" : kind + " " + String.join(", ", names),
                // A broker that may not auto-create a topic responds as if writing were denied.
                name.equals("produce") && type == ResourceType.TOPIC
                    ? ", and create if it does not exist yet"
                    : "",
                CommandText.quote(principal.orElse("User:NAME")),
                operations,
                names.isEmpty()
                    ? "--cluster"
                    : names.stream()
                        .map(one -> "--" + kind + "=" + CommandText.quote(one))
                        .collect(Collectors.joining(" "))));
  }

  private static List<String> topics(CommandSpec command, TopicAuthorizationException denial) {
    return denial.unauthorizedTopics().isEmpty()
        ? named(command, "--topic")
        : denial.unauthorizedTopics().stream().sorted().toList();
  }

  /** The resources in this option, or else in the first parameter, or else all. */
  private static List<String> named(CommandSpec command, String option) {
    ArgSpec named = command.findOption(option);
    if (named == null && !command.positionalParameters().isEmpty()) {
      named = command.positionalParameters().get(0);
    }
    return named == null || named.stringValues().isEmpty() ? List.of("*") : named.stringValues();
  }
}
