package dev.tidemark.config;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A node's listeners and their advertised addresses, which are in the same order. In an advertised
 * address, an empty host is left for the server to decide, and port 0 means the port that the
 * listener is bound to.
 *
 * @param clients the broker's listeners, in order
 * @param advertised the advertised address of each broker listener
 * @param controllers the controller's listeners, in the order of controller.listener.names
 * @param advertisedControllers the advertised address of each controller listener
 * @param controllerName the first of controller.listener.names; empty without one
 * @param interBrokerName the inter-broker listener; empty on a controller-only node
 * @param protocols the security protocol of each listener that this node has or connects to, by
 *     name
 */
public record ListenerConfig(
    List<ListenerAddress> clients,
    List<ListenerAddress> advertised,
    List<ListenerAddress> controllers,
    List<ListenerAddress> advertisedControllers,
    String controllerName,
    String interBrokerName,
    Map<String, String> protocols) {
  static final ListenerConfig NONE =
      new ListenerConfig(List.of(), List.of(), List.of(), List.of(), "", "", Map.of());

  /** The security protocol of a listener that this node has or connects to; PLAINTEXT for "". */
  public String protocolOf(String listener) {
    return listener.isEmpty() ? "PLAINTEXT" : requireNonNull(protocols.get(listener), listener);
  }

  /** A source of config values. */
  interface Values {
    <T> @Nullable T value(ConfigDefinition<T> definition);
  }

  /** Parses only the listener configs; throws {@link InvalidConfigException}. */
  public static ListenerConfig of(Map<String, String> properties) {
    return parse(
        new Values() {
          @Override
          public <T> @Nullable T value(ConfigDefinition<T> definition) {
            String text = properties.get(definition.name());
            return text == null ? definition.defaultValue() : definition.parse(text);
          }
        });
  }

  /** Parses and cross-checks the listener configs; throws {@link InvalidConfigException}. */
  static ListenerConfig parse(Values values) {
    List<String> roles = orEmpty(values.value(SupportedConfigs.PROCESS_ROLES));
    List<String> controllerNames =
        orEmpty(values.value(SupportedConfigs.CONTROLLER_LISTENER_NAMES)).stream()
            .map(name -> name.toUpperCase(Locale.ROOT))
            .toList();
    ListenerProtocols protocols =
        ListenerProtocols.parse(
                orEmpty(values.value(SupportedConfigs.LISTENER_SECURITY_PROTOCOL_MAP)))
            .withControllers(controllerNames, orEmpty(values.value(SupportedConfigs.LISTENERS)));
    List<ListenerAddress> all = listening(values, protocols);
    List<ListenerAddress> clients =
        all.stream().filter(one -> !controllerNames.contains(one.name())).toList();
    List<ListenerAddress> controllers =
        controllerNames.stream()
            .flatMap(name -> all.stream().filter(one -> one.name().equals(name)))
            .toList();
    check(values, roles, clients, controllers, controllerNames);
    Map<String, ListenerAddress> explicit = advertised(values, protocols, all, controllerNames);
    String interBroker = interBrokerName(values, clients);
    Map<String, String> used = new TreeMap<>();
    all.forEach(listener -> used.put(listener.name(), listener.securityProtocol()));
    String namesKey = SupportedConfigs.CONTROLLER_LISTENER_NAMES.name();
    controllerNames.forEach(name -> used.put(name, protocols.of(namesKey, name, name)));
    return new ListenerConfig(
        clients,
        advertisedFor(clients, explicit),
        controllers,
        advertisedFor(controllers, explicit),
        controllerNames.isEmpty() ? "" : controllerNames.get(0),
        interBroker,
        Collections.unmodifiableMap(used));
  }

  private static List<ListenerAddress> listening(Values values, ListenerProtocols protocols) {
    List<ListenerAddress> all = new ArrayList<>();
    String key = SupportedConfigs.LISTENERS.name();
    for (String text : orEmpty(values.value(SupportedConfigs.LISTENERS))) {
      ListenerAddress listener = ListenerAddress.parse(key, text, protocols);
      requireUnique(all, listener);
      all.add(listener);
    }
    return all;
  }

  private static void check(
      Values values,
      List<String> roles,
      List<ListenerAddress> clients,
      List<ListenerAddress> controllers,
      List<String> controllerNames) {
    String key = SupportedConfigs.LISTENERS.name();
    String text = String.join(",", orEmpty(values.value(SupportedConfigs.LISTENERS)));
    if (roles.contains("broker") && clients.isEmpty()) {
      throw InvalidConfigException.of(key, text, "must name at least one listener for clients");
    }
    if (!roles.contains("broker") && !clients.isEmpty()) {
      throw InvalidConfigException.of(
          key,
          text,
          "a controller-only node cannot have a listener for clients; list all its listeners in controller.listener.names");
    }
    if (!roles.contains("controller") && !controllers.isEmpty()) {
      throw InvalidConfigException.of(
          key, text, "a broker-only node cannot have a controller listener; remove it");
    }
    if (!roles.contains("controller") && controllerNames.isEmpty()) {
      throw InvalidConfigException.of(
          SupportedConfigs.CONTROLLER_LISTENER_NAMES.name(),
          "",
          "a broker-only node needs the name of the controller listener");
    }
  }

  private static Map<String, ListenerAddress> advertised(
      Values values,
      ListenerProtocols protocols,
      List<ListenerAddress> all,
      List<String> controllerNames) {
    String key = SupportedConfigs.ADVERTISED_LISTENERS.name();
    Map<String, ListenerAddress> explicit = new TreeMap<>();
    for (String text : orEmpty(values.value(SupportedConfigs.ADVERTISED_LISTENERS))) {
      ListenerAddress address = ListenerAddress.parse(key, text, protocols);
      if (all.stream().anyMatch(known -> known.name().equals(address.name()))) {
        if (ListenerAddress.isAnyAddress(address.host())) {
          throw InvalidConfigException.of(
              key, text, "must be an address that clients can connect to");
        }
        explicit.put(address.name(), address);
      } else if (!controllerNames.contains(address.name())) {
        throw InvalidConfigException.of(
            key, text, "there is no listener of that name in listeners");
      }
    }
    return explicit;
  }

  private static List<ListenerAddress> advertisedFor(
      List<ListenerAddress> listeners, Map<String, ListenerAddress> explicit) {
    List<ListenerAddress> advertised = new ArrayList<>();
    for (ListenerAddress listener : listeners) {
      ListenerAddress address = explicit.get(listener.name());
      if (address == null) {
        address = ListenerAddress.isAnyAddress(listener.host()) ? listener.withHost("") : listener;
      }
      advertised.add(address);
    }
    return List.copyOf(advertised);
  }

  /**
   * Uses inter.broker.listener.name if it is set. Otherwise picks the listener that is named after
   * security.inter.broker.protocol, as Kafka does, or else the first one with that protocol.
   */
  private static String interBrokerName(Values values, List<ListenerAddress> clients) {
    String named = values.value(SupportedConfigs.INTER_BROKER_LISTENER_NAME);
    if (clients.isEmpty()) {
      return named == null ? "" : named.toUpperCase(Locale.ROOT);
    }
    String key = SupportedConfigs.SECURITY_INTER_BROKER_PROTOCOL.name();
    String text = values.value(SupportedConfigs.SECURITY_INTER_BROKER_PROTOCOL);
    String protocol = text == null || text.isEmpty() ? "PLAINTEXT" : text.toUpperCase(Locale.ROOT);
    if (named == null) {
      List<String> candidates =
          clients.stream()
              .filter(one -> one.name().equals(protocol) || one.securityProtocol().equals(protocol))
              .map(ListenerAddress::name)
              .toList();
      if (!candidates.isEmpty()) {
        return candidates.contains(protocol) ? protocol : candidates.get(0);
      }
      if (protocol.equals("PLAINTEXT") && clients.size() == 1) {
        return clients.get(0).name(); // the only listener is secured, so there is no alternative
      }
      throw InvalidConfigException.of(
          key,
          protocol,
          "no listener has that protocol; name the one that brokers use in inter.broker.listener.name");
    }
    for (ListenerAddress listener : clients) {
      if (listener.name().equalsIgnoreCase(named)) {
        if (!protocol.equals("PLAINTEXT") && !protocol.equals(listener.securityProtocol())) {
          throw InvalidConfigException.of(
              key,
              protocol,
              "inter.broker.listener.name names a listener with another protocol; set only one of the two");
        }
        return listener.name();
      }
    }
    throw InvalidConfigException.of(
        SupportedConfigs.INTER_BROKER_LISTENER_NAME.name(),
        named,
        "there is no listener of that name in listeners");
  }

  private static void requireUnique(List<ListenerAddress> earlier, ListenerAddress listener) {
    for (ListenerAddress other : earlier) {
      boolean samePort = listener.port() != 0 && listener.port() == other.port();
      if (other.name().equals(listener.name())
          || (samePort && other.host().equals(listener.host()))) {
        throw InvalidConfigException.of(
            SupportedConfigs.LISTENERS.name(),
            listener.toString(),
            "has the name or the address of " + other);
      }
    }
  }

  private static List<String> orEmpty(@Nullable List<String> list) {
    return list == null ? List.of() : list;
  }
}
