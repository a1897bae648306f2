package dev.tidemark.differential;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.internals.SecurityUtils;

/**
 * One version of a request in {@code src/test/differential/authorization}, whose lines are
 *
 * <pre>name Api/versions flags | permissions | body | text</pre>
 *
 * A caller with the permissions must get no authorization error, and one that lacks any must get
 * one. If the response is filtered instead, only the first caller may see {@code text}. The flags:
 * {@code controller} or {@code both} say which listeners get the request; with {@code partly}, it
 * also requests something that no caller may have; {@code alone} gives it a connection of its own;
 * {@code ours} marks requests that Kafka does not serve.
 *
 * @param shown empty if a denial is an error
 */
record AclCase(
    String name,
    ApiKeys api,
    short version,
    boolean atController,
    List<String> flags,
    List<String> permissions,
    String body,
    String shown) {
  static final String ANONYMOUS = "ANONYMOUS";

  static List<AclCase> load() throws IOException {
    List<AclCase> all = new ArrayList<>();
    for (String line : Files.readAllLines(Script.DIR.resolve("authorization"))) {
      if (!line.isBlank() && !line.startsWith("#")) {
        all.addAll(parse(Stream.of(line.split("\\|", -1)).map(String::strip).toList()));
      }
    }
    return all;
  }

  private static List<AclCase> parse(List<String> columns) {
    List<String> head = List.of(columns.get(0).split("[ /]"));
    ApiKeys api = MessageJson.api(head.get(1));
    String[] range =
        head.get(2)
            .replace("*", api.oldestVersion() + "-" + api.latestVersion(false))
            .split("-", -1);
    List<String> flags = head.subList(3, head.size());
    List<Boolean> listeners =
        flags.contains("both") ? List.of(false, true) : List.of(flags.contains("controller"));
    List<AclCase> all = new ArrayList<>();
    for (boolean atController : listeners) {
      for (short version = Short.parseShort(range[0]);
          version <= Short.parseShort(range[range.length - 1]);
          version++) {
        all.add(
            new AclCase(
                head.get(0) + ".v" + version + (atController ? ".controller" : ""),
                api,
                version,
                atController,
                flags,
                columns.get(1).isEmpty() ? List.of() : List.of(columns.get(1).split(", ")),
                columns.get(2),
                columns.size() > 3 ? columns.get(3) : ""));
      }
    }
    return all;
  }

  /** The name of the user who has exactly these permissions. */
  static String userWith(List<String> permissions) {
    return permissions.isEmpty() ? "nobody" : String.join("__", permissions).replace(' ', '_');
  }

  static List<AclBinding> aclsOf(String user) {
    List<AclBinding> acls = new ArrayList<>();
    for (String permission : user.contains("_") ? user.split("__", -1) : new String[0]) {
      String[] words = permission.split("_", -1);
      acls.add(
          new AclBinding(
              new ResourcePattern(
                  ResourceType.fromString(words[1].replace('-', '_')),
                  words.length > 2 ? words[2] : Resource.CLUSTER_NAME,
                  PatternType.LITERAL),
              new AccessControlEntry(
                  "User:" + user,
                  "*",
                  SecurityUtils.operation(words[0]),
                  AclPermissionType.ALLOW)));
    }
    return acls;
  }

  String authorizedUser() {
    return userWith(permissions);
  }

  /** The authorized user comes last, since its request may have an effect. */
  List<String> users() {
    Set<String> users = new LinkedHashSet<>(List.of(ANONYMOUS, userWith(List.of())));
    for (String missing : permissions) {
      users.add(userWith(permissions.stream().filter(one -> !one.equals(missing)).toList()));
    }
    users.add(authorizedUser());
    return List.copyOf(users);
  }

  boolean authorizes(String user) {
    return permissions.isEmpty() || user.equals(authorizedUser());
  }
}
