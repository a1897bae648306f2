package dev.tidemark.cli.acl;

import dev.tidemark.cli.common.CommandException;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.security.authorizer.AclEntry;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options that describe ACLs. Rejects ACLs that a broker would store but that could never
 * match.
 */
final class AclOptions {
  @Mixin AclResources resources = new AclResources();

  @Option(
      names = "--principal",
      paramLabel = "PRINCIPAL",
      required = true,
      description = "A principal, such as User:alice, or 'User:*' for everyone. Repeatable.")
  List<String> principals = new ArrayList<>();

  @Option(
      names = "--operation",
      paramLabel = "NAME",
      split = ",",
      description =
          "read, write, create, delete, alter, describe, describe-configs, alter-configs, cluster-action, idempotent-write or all.")
  List<String> operations = new ArrayList<>();

  @Option(
      names = "--producer",
      description = "The write operation on the topics and transactional ids.")
  boolean producer;

  @Option(names = "--consumer", description = "The read operation on the topics and groups.")
  boolean consumer;

  @Option(names = "--prefixed", description = "Treat the resource names as prefixes.")
  boolean prefixed;

  @Option(names = "--deny", description = "Deny instead of allow. A deny ACL takes precedence.")
  boolean deny;

  @Option(
      names = "--host",
      paramLabel = "ADDRESS",
      description = "The client's IP address or CIDR range. Default: any.")
  String host = "*";

  List<AclBinding> acls() throws CommandException {
    List<ResourcePattern> patterns =
        resources.patterns(prefixed ? PatternType.PREFIXED : PatternType.LITERAL);
    if (patterns.isEmpty()) {
      throw CommandException.usage(
          "a resource is missing: give --topic, --group, --transactional-id or --cluster");
    }
    if (operations.isEmpty() && !producer && !consumer) {
      throw CommandException.usage(
          "an operation is missing: give --operation, --producer or --consumer");
    }
    if ((producer || consumer) && resources.topics.isEmpty()) {
      throw CommandException.usage("--producer and --consumer need --topic");
    }
    AclPermissionType permission = deny ? AclPermissionType.DENY : AclPermissionType.ALLOW;
    Set<AclBinding> acls = new LinkedHashSet<>();
    for (String principal : principals) {
      requirePrincipal(principal);
      for (ResourcePattern pattern : patterns) {
        requireUsableName(pattern);
        for (AclOperation operation : operationsOn(pattern.resourceType())) {
          acls.add(
              new AclBinding(
                  pattern, new AccessControlEntry(principal, address(), operation, permission)));
        }
      }
    }
    return List.copyOf(acls);
  }

  static void requirePrincipal(String principal) throws CommandException {
    if (!principal.startsWith("User:") || principal.equals("User:")) {
      throw CommandException.usage(
          "the principal '" + principal + "' must be User:NAME, such as User:alice");
    }
  }

  private void requireUsableName(ResourcePattern pattern) throws CommandException {
    String name = pattern.name();
    if (name.isEmpty()) {
      throw CommandException.usage("a resource name is empty; use '*' for all");
    }
    if (name.endsWith("*") && (prefixed || !name.equals("*"))) {
      throw CommandException.usage(
          "'"
              + name
              + "' would be taken literally; give either '*' alone, or a prefix without '*' and --prefixed");
    }
  }

  private Set<AclOperation> operationsOn(ResourceType type) throws CommandException {
    Set<AclOperation> all = EnumSet.noneOf(AclOperation.class);
    Set<AclOperation> supported = new TreeSet<>(AclEntry.supportedOperations(type));
    supported.add(AclOperation.ALL);
    for (String name : operations) {
      String plain = name.replaceAll("[-_]", "");
      all.add(
          supported.stream()
              .filter(operation -> operation.name().replace("_", "").equalsIgnoreCase(plain))
              .findFirst()
              .orElseThrow(() ->
                  CommandException.usage(
                      "'%s' is not an operation on a %s; use %s"
                          .formatted(
                              name,
                              AclListCommand.word(type),
                              supported.stream()
                                  .map(AclListCommand::word)
                                  .collect(Collectors.joining(", "))))));
    }
    if (producer && (type == ResourceType.TOPIC || type == ResourceType.TRANSACTIONAL_ID)) {
      all.add(AclOperation.WRITE);
    }
    if (consumer && (type == ResourceType.TOPIC || type == ResourceType.GROUP)) {
      all.add(AclOperation.READ);
    }
    if (all.isEmpty()) {
      throw CommandException.usage(
          "no operation is given for the " + AclListCommand.word(type) + "; add --operation");
    }
    return all;
  }

  /**
   * Returns {@code --host} in the form of {@link InetAddress#getHostAddress}, because the
   * authorizer compares addresses as text.
   */
  private String address() throws CommandException {
    if (host.equals("*") || host.contains("/")) {
      return host;
    }
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
    if (address == null) {
      throw CommandException.usage(
          "--host '" + host + "' must be an IP address or CIDR range; host names never match");
    }
    return address.getHostAddress();
  }
}
