package dev.tidemark.server.declared;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** Converts between ACLs and entries of the file, whose keys are the options of {@code acl add}. */
final class AclEntries {
  /** One entry can stand for many ACLs, so the file's size does not bound them. */
  private static final int MAX_ACLS = 200_000;

  private static final String PRINCIPAL = "principal";
  private static final String OPERATIONS = "operations";
  private static final String PREFIXED = "prefixed";
  private static final String DENY = "deny";
  private static final String HOST = "host";
  private static final String ANY_HOST = "*";
  private static final List<ResourceType> TYPES =
      List.of(
          ResourceType.TOPIC,
          ResourceType.GROUP,
          ResourceType.TRANSACTIONAL_ID,
          ResourceType.CLUSTER,
          ResourceType.DELEGATION_TOKEN,
          ResourceType.USER);
  private static final List<String> KEYS =
      Stream.concat(
              Stream.of(PRINCIPAL, OPERATIONS, PREFIXED, DENY, HOST),
              TYPES.stream().map(AclEntries::word))
          .toList();
  private static final List<AclOperation> NAMED_OPERATIONS =
      Arrays.stream(AclOperation.values())
          .filter(one -> one != AclOperation.UNKNOWN && one != AclOperation.ANY)
          .toList();

  private AclEntries() {}

  static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Adds an entry's ACLs: one for each of its principals, resources, hosts and operations. */
  static void read(YamlValue entry, Map<AclBinding, String> acls) throws DeclarationException {
    Map<String, YamlValue> fields = entry.fields(KEYS);
    List<String> principals = texts(fields.get(PRINCIPAL), List.of());
    List<String> hosts = texts(fields.get(HOST), List.of(ANY_HOST));
    List<ResourcePattern> patterns = patterns(fields);
    YamlValue named = fields.get(OPERATIONS);
    Set<AclOperation> operations = named == null ? Set.of() : operations(named);
    long count = (long) principals.size() * hosts.size() * patterns.size() * operations.size();
    if (count == 0) {
      throw entry.error(
          "an ACL needs a principal, operations, and a topic, group, transactional-id or 'cluster: true'");
    }
    if (count < 0 || count + acls.size() > MAX_ACLS) {
      throw entry.error("the file has more than " + MAX_ACLS + " ACLs; use prefixes");
    }
    var permission = isSet(fields.get(DENY)) ? AclPermissionType.DENY : AclPermissionType.ALLOW;
    for (String principal : principals) {
      for (ResourcePattern pattern : patterns) {
        for (String host : hosts) {
          for (AclOperation operation : operations) {
            var control = new AccessControlEntry(principal, host, operation, permission);
            acls.putIfAbsent(new AclBinding(pattern, control), entry.place());
          }
        }
      }
    }
  }

  private static List<String> texts(@Nullable YamlValue value, List<String> absent)
      throws DeclarationException {
    return value == null ? absent : value.texts();
  }

  private static boolean isSet(@Nullable YamlValue value) throws DeclarationException {
    return value != null && value.flag();
  }

  private static List<ResourcePattern> patterns(Map<String, YamlValue> fields)
      throws DeclarationException {
    PatternType pattern = isSet(fields.get(PREFIXED)) ? PatternType.PREFIXED : PatternType.LITERAL;
    List<ResourcePattern> all = new ArrayList<>();
    for (ResourceType type : TYPES) {
      YamlValue value = fields.get(word(type));
      if (type != ResourceType.CLUSTER) {
        texts(value, List.of()).forEach(name -> all.add(new ResourcePattern(type, name, pattern)));
      } else if (isSet(value)) {
        all.add(new ResourcePattern(type, Resource.CLUSTER_NAME, pattern));
      }
    }
    return all;
  }

  private static Set<AclOperation> operations(YamlValue value) throws DeclarationException {
    Set<AclOperation> all = EnumSet.noneOf(AclOperation.class);
    for (String name : String.join(",", value.texts()).split(",", -1)) {
      String plain = name.replaceAll("[-_ ]", "");
      all.add(
          NAMED_OPERATIONS.stream()
              .filter(one -> one.name().replace("_", "").equalsIgnoreCase(plain))
              .findFirst()
              .orElseThrow(() ->
                  value.error(
                      "'%s' is not an operation; use %s"
                          .formatted(name, words(NAMED_OPERATIONS)))));
    }
    return all;
  }

  static String words(Collection<AclOperation> operations) {
    return operations.stream().sorted().map(AclEntries::word).collect(Collectors.joining(", "));
  }

  /** Returns sorted entries, one for all operations of a principal on a resource. */
  static List<Map<String, Object>> write(Collection<AclBinding> acls) {
    Map<Map<String, Object>, List<String>> operations = new LinkedHashMap<>();
    for (AclBinding acl : sorted(acls)) {
      operations
          .computeIfAbsent(withoutOperations(acl), key -> new ArrayList<>())
          .add(word(acl.entry().operation()));
    }
    List<Map<String, Object>> entries = new ArrayList<>();
    operations.forEach((fields, words) -> {
      Map<String, Object> entry = new LinkedHashMap<>(fields);
      entry.put(OPERATIONS, words);
      entries.add(entry);
    });
    return entries;
  }

  static List<AclBinding> sorted(Collection<AclBinding> acls) {
    return acls.stream()
        .sorted(
            Comparator.comparing((AclBinding one) -> one.entry().principal())
                .thenComparing(one -> one.pattern().resourceType())
                .thenComparing(one -> one.pattern().name())
                .thenComparing(one -> one.entry().operation())
                .thenComparing(AclBinding::toString))
        .toList();
  }

  private static Map<String, Object> withoutOperations(AclBinding acl) {
    Map<String, Object> fields = new LinkedHashMap<>();
    ResourceType type = acl.pattern().resourceType();
    fields.put(PRINCIPAL, acl.entry().principal());
    fields.put(word(type), type == ResourceType.CLUSTER ? true : acl.pattern().name());
    if (acl.pattern().patternType() == PatternType.PREFIXED) {
      fields.put(PREFIXED, true);
    }
    if (!acl.entry().host().equals(ANY_HOST)) {
      fields.put(HOST, acl.entry().host());
    }
    if (acl.entry().permissionType() == AclPermissionType.DENY) {
      fields.put(DENY, true);
    }
    return fields;
  }

  /** Such as "allow read on topics starting with orders- from 10.0.0.1". */
  static String describe(AclBinding acl) {
    ResourcePattern pattern = acl.pattern();
    String type = word(pattern.resourceType());
    return "%s %s on %s%s"
        .formatted(
            word(acl.entry().permissionType()),
            word(acl.entry().operation()),
            pattern.resourceType() == ResourceType.CLUSTER
                ? "the cluster"
                : type
                    + (pattern.patternType() == PatternType.PREFIXED ? "s starting with " : " ")
                    + pattern.name(),
            acl.entry().host().equals(ANY_HOST) ? "" : " from " + acl.entry().host());
  }
}
