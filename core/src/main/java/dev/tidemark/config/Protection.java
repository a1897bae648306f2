package dev.tidemark.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A config key that makes a node more secure, and must therefore never be silently ignored.
 *
 * @param enabledBy whether a value, in lower case, is stricter than the default
 * @param aliases names that other products use for it
 */
record Protection(String key, Kind kind, Predicate<String> enabledBy, List<String> aliases) {
  enum Kind {
    /** The key applies to the whole node. */
    NODE,
    /** The key applies to the node or, with a prefix, to one listener. */
    LISTENER,
    REQUIRES_TLS,
    REQUIRES_SASL,
    /** The key only restricts TLS, so it is harmless on a node without TLS. */
    RESTRICTS_TLS,
    RESTRICTS_SASL;

    boolean isMetBy(String protocol) {
      return switch (this) {
        case NODE, LISTENER -> true;
        case REQUIRES_TLS, RESTRICTS_TLS -> ListenerProtocols.usesTls(protocol);
        case REQUIRES_SASL, RESTRICTS_SASL -> ListenerProtocols.usesSasl(protocol);
      };
    }

    boolean onlyRestricts() {
      return this == RESTRICTS_TLS || this == RESTRICTS_SASL;
    }
  }

  private static final Predicate<String> SET = matching(".+");
  private static final Predicate<String> ON = matching("(?!(none|false|0|requested|gssapi)$).+");
  private static final Predicate<String> SECURED = matching(".*(ssl|sasl).*");
  private static final Predicate<String> LOCAL = matching(".*//(127\\.|localhost|\\[::1]).*");

  private static final List<Protection> ALL =
      List.of(
          of(
              "authorizer.class.name",
              Kind.NODE,
              SET,
              "authorizer",
              "authorizer.class",
              "authorizer.name"),
          of("create.topic.policy.class.name", Kind.NODE, SET),
          of("alter.config.policy.class.name", Kind.NODE, SET),
          of("client.quota.callback.class", Kind.NODE, SET),
          of("principal.builder.class", Kind.LISTENER, SET),
          of("listeners", Kind.NODE, SECURED.or(LOCAL)),
          of("listener.security.protocol.map", Kind.NODE, SECURED, "security.protocol.map"),
          of(
              "security.inter.broker.protocol",
              Kind.NODE,
              SECURED,
              "inter.broker.security.protocol"),
          of("tidemark.http.ssl.enable", Kind.NODE, ON, "http.ssl.enable"),
          of("max.connections", Kind.LISTENER, SET),
          of("max.connection.creation.rate", Kind.LISTENER, SET),
          of("max.connections.per.ip", Kind.NODE, SET),
          of("max.connections.per.ip.overrides", Kind.NODE, SET),
          of("socket.request.max.bytes", Kind.NODE, SET),
          of("ssl.client.auth", Kind.REQUIRES_TLS, ON, "ssl.client.authentication"),
          of("ssl.truststore.location", Kind.RESTRICTS_TLS, SET, "ssl.ca.location"),
          of("ssl.truststore.certificates", Kind.RESTRICTS_TLS, SET),
          of("ssl.enabled.protocols", Kind.RESTRICTS_TLS, SET),
          of("ssl.cipher.suites", Kind.RESTRICTS_TLS, SET),
          of("ssl.principal.mapping.rules", Kind.RESTRICTS_TLS, SET),
          of("sasl.enabled.mechanisms", Kind.REQUIRES_SASL, ON, "sasl.mechanisms"),
          of("sasl.jaas.config", Kind.RESTRICTS_SASL, SET),
          of("sasl.server.callback.handler.class", Kind.RESTRICTS_SASL, SET),
          of("sasl.oauthbearer.expected.issuer", Kind.RESTRICTS_SASL, SET),
          of("sasl.oauthbearer.expected.audience", Kind.RESTRICTS_SASL, SET),
          of("sasl.oauthbearer.jwt.validator.class", Kind.RESTRICTS_SASL, SET),
          of("connections.max.reauth.ms", Kind.RESTRICTS_SASL, ON));

  /** Names of at least this length may have three typos rather than two. */
  private static final int LONG_NAME = 20;

  private static Protection of(
      String key, Kind kind, Predicate<String> enabledBy, String... aliases) {
    return new Protection(key, kind, enabledBy, List.of(aliases));
  }

  private static Predicate<String> matching(String regex) {
    return value -> Pattern.compile(regex, Pattern.DOTALL).matcher(value).matches();
  }

  static @Nullable Protection named(String key) {
    return ALL.stream().filter(one -> one.key.equals(key)).findFirst().orElse(null);
  }

  /**
   * Returns the protection that an unknown key was probably meant to be, or null. The comparison
   * ignores case, separators, and prefixes that refer to this node, such as {@code kafka.}. It
   * keeps other prefixes, such as {@code zookeeper.}, because those keys configure the clients of
   * other components.
   */
  static @Nullable Protection resembling(String unknownKey) {
    String dotted =
        unknownKey
            .toLowerCase(Locale.ROOT)
            .replaceAll("[^a-z0-9]+", ".")
            .replace("tls.", "ssl.")
            .replaceFirst("^\\.?((kafka|cfg|server|broker)\\.)*", "");
    List<String> variants = new ArrayList<>(List.of(dotted));
    if (dotted.matches("(list\\w*|plain|scram|oauth\\w*)\\..*")) {
      for (int dot = dotted.indexOf('.'); dot >= 0; dot = dotted.indexOf('.', dot + 1)) {
        variants.add(dotted.substring(dot + 1));
      }
    }
    Protection nearest = null;
    int least = Integer.MAX_VALUE;
    for (Protection candidate : ALL) {
      List<String> names = new ArrayList<>(candidate.aliases);
      names.add(candidate.key);
      for (String name : names) {
        for (String variant : variants) {
          int typos = NearestName.distance(name.replace(".", ""), variant.replace(".", ""));
          if (typos <= (name.length() < LONG_NAME ? 2 : 3) && typos < least) {
            least = typos;
            nearest = candidate;
          }
        }
      }
    }
    return nearest;
  }

  /**
   * Returns the protections whose lines have accidentally become part of another key's value,
   * because the previous line ends in a backslash or the line starts with a word such as {@code
   * export}. Keys that only restrict TLS or SASL are excluded, because a JAAS config has options
   * with the same names.
   */
  static List<Protection> swallowedBy(String value) {
    if (value.indexOf('=') < 0) {
      return List.of();
    }
    String uncommented = value.split("\\s#", 2)[0];
    return ALL.stream()
        .filter(one -> !one.kind.onlyRestricts() && one.isEnabledWithin(uncommented))
        .toList();
  }

  private boolean isEnabledWithin(String text) {
    String variable = "KAFKA_\\w*" + key.toUpperCase(Locale.ROOT).replace('.', '_');
    Matcher line =
        Pattern.compile("(?:" + Pattern.quote(key) + "|" + variable + ")\\s*=[\\s\"']*([^\\s\"']*)")
            .matcher(text);
    return line.find() && isEnabledBy(line.group(1));
  }

  boolean isEnabledBy(String value) {
    return enabledBy.test(value.strip().toLowerCase(Locale.ROOT));
  }
}
