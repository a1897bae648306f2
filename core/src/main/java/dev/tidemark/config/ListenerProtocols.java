package dev.tidemark.config;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** The value of {@code listener.security.protocol.map}. */
public record ListenerProtocols(Map<String, String> byListener) {
  private static final Set<String> PROTOCOLS =
      Set.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");

  static ListenerProtocols parse(List<String> elements) {
    String key = SupportedConfigs.LISTENER_SECURITY_PROTOCOL_MAP.name();
    Map<String, String> map = new HashMap<>();
    for (String element : elements) {
      int colon = element.indexOf(':');
      String protocol = element.substring(colon + 1).trim().toUpperCase(Locale.ROOT);
      if (colon <= 0 || !PROTOCOLS.contains(protocol)) {
        throw InvalidConfigException.of(
            key,
            element,
            "must be LISTENER:PROTOCOL with PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
      }
      map.put(element.substring(0, colon).trim().toUpperCase(Locale.ROOT), protocol);
    }
    return new ListenerProtocols(map);
  }

  String of(String key, String text, String listener) {
    String protocol = byListener.get(listener);
    if (protocol == null) {
      throw InvalidConfigException.of(
          key,
          text,
          "no security protocol is set for " + listener + " in listener.security.protocol.map");
    }
    return protocol;
  }

  /**
   * Maps the controller listeners that have no entry to PLAINTEXT, as Kafka does. A node with a
   * secured listener gets no such default, since a forgotten entry would leave the cluster open.
   */
  ListenerProtocols withControllers(List<String> controllerNames, List<String> listeners) {
    boolean secured =
        listeners.stream()
            .map(text -> text.split("://", 2)[0].toUpperCase(Locale.ROOT))
            .anyMatch(name -> !byListener.getOrDefault(name, "PLAINTEXT").equals("PLAINTEXT"));
    Map<String, String> map = new HashMap<>(byListener);
    if (!secured) {
      controllerNames.forEach(name -> map.putIfAbsent(name, "PLAINTEXT"));
    }
    return new ListenerProtocols(map);
  }

  /** True for SSL and SASL_SSL. */
  public static boolean usesTls(String protocol) {
    return protocol.endsWith("SSL");
  }

  /** True for SASL_PLAINTEXT and SASL_SSL. */
  public static boolean usesSasl(String protocol) {
    return protocol.startsWith("SASL_");
  }
}
