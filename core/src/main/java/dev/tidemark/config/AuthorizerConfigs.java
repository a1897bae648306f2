package dev.tidemark.config;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Kafka's keys for authorization; a part of {@link SupportedConfigs}. */
public final class AuthorizerConfigs {
  public static final String STANDARD_AUTHORIZER =
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

  static final ConfigDefinition<String> CLASS_NAME =
      new ConfigDefinition<>(
          "authorizer.class.name",
          "",
          text -> checked(text, text.isEmpty() || text.equals(STANDARD_AUTHORIZER)),
          "must be " + STANDARD_AUTHORIZER + " or empty; other authorizers are not supported");
  static final ConfigDefinition<String> SUPER_USERS = ConfigDefinition.ofText("super.users", "");
  public static final ConfigDefinition<Boolean> ALLOW_EVERYONE =
      ConfigDefinition.ofBoolean("allow.everyone.if.no.acl.found", false);
  static final ConfigDefinition<List<String>> EARLY_START_LISTENERS =
      ConfigDefinition.ofList("early.start.listeners", null);

  static final List<ConfigDefinition<?>> ALL =
      List.of(CLASS_NAME, SUPER_USERS, ALLOW_EVERYONE, EARLY_START_LISTENERS);

  private AuthorizerConfigs() {}

  public static boolean isEnabled(BrokerConfig config) {
    return !config.get(CLASS_NAME).isEmpty();
  }

  /** The principals in {@code super.users}. */
  public static List<String> superUsers(BrokerConfig config) {
    return Arrays.stream(config.get(SUPER_USERS).split(";", -1)).map(String::trim).toList();
  }

  /** The configs that StandardAuthorizer reads. */
  public static Map<String, String> forAuthorizer(BrokerConfig config) {
    Map<String, String> configs = new TreeMap<>();
    configs.put(SupportedConfigs.NODE_ID.name(), Integer.toString(config.nodeId()));
    configs.put(SUPER_USERS.name(), config.get(SUPER_USERS));
    configs.put(ALLOW_EVERYONE.name(), config.get(ALLOW_EVERYONE).toString());
    return configs;
  }

  /** Cross-checks the keys, and removes those that have no effect from {@code texts}. */
  static void check(Map<String, String> texts, ListenerConfig listeners, List<String> warnings) {
    if (texts.getOrDefault(CLASS_NAME.name(), "").isEmpty()) {
      if ("false".equalsIgnoreCase(texts.get(ALLOW_EVERYONE.name()))) {
        throw new InvalidConfigException(
            "%s=false requires ACLs, but without an authorizer every operation is allowed. Set %s=%s, or remove the key."
                .formatted(ALLOW_EVERYONE.name(), CLASS_NAME.name(), STANDARD_AUTHORIZER));
      }
      for (ConfigDefinition<?> key : ALL.subList(1, ALL.size())) {
        if (texts.remove(key.name()) != null) {
          warnings.add(key.name() + " is ignored: authorizer.class.name is not set.");
        }
      }
      return;
    }
    String superUsers = texts.getOrDefault(SUPER_USERS.name(), "");
    Placeholders.requireNone(SUPER_USERS.name(), superUsers);
    if (!arePrincipals(superUsers)) {
      throw InvalidConfigException.of(
          SUPER_USERS.name(),
          superUsers,
          "must be principals separated by semicolons, such as User:admin;User:CN=broker,O=Example");
    }
    if (superUsers.isEmpty() && !listeners.controllers().isEmpty()) {
      warnings.add(
          "super.users is empty, so no other node can join this controller; add the nodes' principals.");
    }
    String early = texts.get(EARLY_START_LISTENERS.name());
    if (early != null) {
      checkEarlyStart(early, listeners);
    }
  }

  /**
   * Checks early.start.listeners. It may list a broker listener, although that listener serves
   * nothing until the metadata is loaded.
   */
  private static void checkEarlyStart(String text, ListenerConfig listeners) {
    List<String> early = EARLY_START_LISTENERS.parse(text.toUpperCase(Locale.ROOT));
    List<String> required = listeners.controllers().stream().map(ListenerAddress::name).toList();
    List<String> known = new ArrayList<>(required);
    listeners.clients().forEach(listener -> known.add(listener.name()));
    if (!known.containsAll(early) || !early.containsAll(required)) {
      throw InvalidConfigException.of(
          EARLY_START_LISTENERS.name(),
          text,
          "must name only listeners of this node, and all its controller listeners, through which the ACLs are loaded");
    }
  }

  /**
   * Whether the text is a list of principals separated by semicolons. Rejects a comma as the
   * separator, which would silently merge two principals into one.
   */
  private static boolean arePrincipals(String text) {
    return Arrays.stream(text.split(";", -1))
        .map(String::trim)
        .allMatch(one -> one.isEmpty() || (one.contains(":") && !one.matches(".*,\\s*User:.*")));
  }

  private static String checked(String text, boolean valid) {
    if (!valid) {
      throw new IllegalArgumentException();
    }
    return text;
  }
}
