package dev.tidemark.cli.acl;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark acl list}. */
@Command(
    name = "list",
    description =
        "Lists all ACLs, or those that apply to the given resources and principal, also by prefix or '*'.")
final class AclListCommand extends AdminCommand {
  @Mixin AclResources resources = new AclResources();
  @Mixin OutputOptions output = new OutputOptions();

  @Option(
      names = "--principal",
      paramLabel = "PRINCIPAL",
      description = "A principal, such as User:alice.")
  @Nullable String principal;

  @Override
  protected void validateArguments() throws CommandException {
    if (principal != null) {
      AclOptions.requirePrincipal(principal);
    }
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    List<ResourcePatternFilter> filters =
        resources.patterns(PatternType.LITERAL).stream()
            .map(
                one -> new ResourcePatternFilter(one.resourceType(), one.name(), PatternType.MATCH))
            .toList();
    print(
        await(admin.describeAcls(AclBindingFilter.ANY).values()).stream()
            .filter(acl ->
                filters.isEmpty() || filters.stream().anyMatch(one -> one.matches(acl.pattern())))
            .filter(acl ->
                principal == null || List.of(principal, "User:*").contains(acl.entry().principal()))
            .toList(),
        output);
  }

  static void print(Collection<AclBinding> acls, OutputOptions output) {
    List<Map<String, Object>> documents = new ArrayList<>();
    for (AclBinding acl : acls) {
      Map<String, Object> document = new LinkedHashMap<>();
      document.put("principal", acl.entry().principal());
      document.put("resource", word(acl.pattern().resourceType()));
      document.put("name", acl.pattern().name());
      document.put("pattern", word(acl.pattern().patternType()));
      document.put("permission", word(acl.entry().permissionType()));
      document.put("operation", word(acl.entry().operation()));
      document.put("host", acl.entry().host());
      documents.add(document);
    }
    documents.sort(Comparator.comparing(Object::toString));
    TextTable table =
        new TextTable(
            "PRINCIPAL", "RESOURCE", "NAME", "PATTERN", "PERMISSION", "OPERATION", "HOST");
    documents.forEach(document -> table.add(document.values().toArray()));
    output.print(documents, table::print);
  }

  /** Returns the constant as it is written on the command line. */
  static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
