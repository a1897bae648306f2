package dev.tidemark.config;

import java.util.List;
import java.util.regex.Pattern;

/** Detects unresolved placeholders in a value, which would otherwise be taken literally. */
public final class Placeholders {
  /** The key that lists Kafka's config providers (KIP-421), and the prefix of their own keys. */
  public static final String PROVIDERS_KEY = "config.providers";

  /**
   * Keys with PEM text. They keep their placeholders, so that a renewed certificate can be
   * reloaded.
   */
  public static final List<String> PEM_KEYS =
      List.of("ssl.keystore.key", "ssl.keystore.certificate.chain", "ssl.truststore.certificates");

  /**
   * Matches a shell placeholder only as a whole word, since a password may contain one by chance.
   * Matches a provider placeholder anywhere, even if it is unterminated or has the wrong brackets.
   */
  private static final Pattern UNRESOLVED =
      Pattern.compile(
          "(^|[\\s=:\"'])\\$\\{[^}]+}($|[\\s;,\\]\"'])|\\$\\{[\\w.-]+:|(\\$\\(?|\\{)(env|file|dir|directory):");

  private Placeholders() {}

  /** Whether the key belongs to the config providers. */
  public static boolean isProviderKey(String key) {
    return key.equals(PROVIDERS_KEY) || key.startsWith(PROVIDERS_KEY + ".");
  }

  /** Whether the key, with or without a listener's prefix, is one of {@link #PEM_KEYS}. */
  public static boolean isPemKey(String key) {
    return PEM_KEYS.contains(SecurityConfigs.withoutListener(key));
  }

  /**
   * Throws {@link InvalidConfigException} for a provider's {@code ${NAME:KEY}} or a shell's {@code
   * ${NAME}}, even if it is mistyped. The message does not quote the value, which may be a
   * password.
   */
  public static void requireNone(String key, String value) {
    // A mapping rule's replacement can refer to a group as ${name}.
    if (!key.endsWith(".rules") && UNRESOLVED.matcher(value).find()) {
      throw new InvalidConfigException(
          key
              + " has a placeholder ${...} that is not resolved. Write ${PROVIDER:KEY} or ${PROVIDER:PATH:KEY}, list the provider in config.providers, and set config.providers.PROVIDER.class.",
          key);
    }
  }
}
