package dev.tidemark.server.config;

import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.Placeholders;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import org.apache.kafka.common.config.ConfigTransformer;
import org.apache.kafka.common.config.provider.ConfigProvider;
import org.apache.kafka.common.utils.Utils;

/**
 * Resolves {@code ${PROVIDER:[PATH:]KEY}} with the providers that {@code config.providers} lists
 * (KIP-421). A provider is loaded when a placeholder first names it. Not thread-safe; blocks.
 */
public final class ConfigProviders implements AutoCloseable {
  private static final String ALLOWED_CLASSES = "org.apache.kafka.automatic.config.providers";

  private final Map<String, String> configs;
  private final List<String> names;
  private final Map<String, ConfigProvider> loaded = new HashMap<>();

  /** Reads the providers' own keys from {@code configs}. */
  public ConfigProviders(Map<String, String> configs) {
    this.configs = new HashMap<>(configs);
    this.names = list(configs.getOrDefault(Placeholders.PROVIDERS_KEY, ""));
  }

  private static List<String> list(String text) {
    return Arrays.stream(text.split(",", -1)).map(String::strip).toList();
  }

  /** Resolves a client's or a listener's configs, and rejects any placeholder that is left. */
  public static Map<String, String> resolveAll(Map<String, String> configs) {
    Map<String, String> resolved = new LinkedHashMap<>(configs);
    try (ConfigProviders providers = new ConfigProviders(configs)) {
      resolved.replaceAll(
          (key, text) -> Placeholders.isProviderKey(key) ? text : providers.require(key, text));
    }
    return resolved;
  }

  /** Resolves one value, and throws {@link InvalidConfigException} if a placeholder is left. */
  public String require(String key, String text) {
    String resolved = resolve(key, text, (placeholder, value) -> {});
    Placeholders.requireNone(key, resolved);
    return resolved;
  }

  /**
   * Replaces the placeholders of listed providers, and leaves other text as it is.
   *
   * @param onResolved gets each placeholder with its value
   * @throws InvalidConfigException if a provider fails or has no value
   */
  public String resolve(String key, String text, BiConsumer<String, String> onResolved) {
    if (!text.contains("${")) {
      return text;
    }
    return ConfigTransformer.DEFAULT_PATTERN
        .matcher(text)
        .replaceAll(match -> {
          String value = match.group();
          if (names.contains(match.group(1))) {
            value = valueOf(key, match.group(1), match.group());
            onResolved.accept(match.group(), value);
          }
          return Matcher.quoteReplacement(value);
        });
  }

  private String valueOf(String key, String name, String placeholder) {
    String problem;
    try {
      ConfigTransformer transformer = new ConfigTransformer(Map.of(name, provider(name)));
      String value = transformer.transform(Map.of(key, placeholder)).data().get(key);
      if (value != null && !value.equals(placeholder)) {
        return value;
      }
      problem =
          "it has no such value. Check that the value exists and that the provider may read it";
    } catch (ClassNotFoundException | LinkageError e) {
      problem = "the class " + e.getMessage() + " cannot be loaded. Put its jar in lib/";
    } catch (RuntimeException e) {
      problem = String.valueOf(e.getMessage());
    }
    throw new InvalidConfigException(
        "The placeholder %s in %s is not resolved by config provider %s: %s."
            .formatted(placeholder, key, name, problem));
  }

  private ConfigProvider provider(String name) throws ClassNotFoundException {
    ConfigProvider provider = loaded.get(name);
    if (provider == null) {
      String prefix = Placeholders.PROVIDERS_KEY + "." + name + ".";
      String className = configs.get(prefix + "class");
      if (className == null) {
        throw new IllegalArgumentException(prefix + "class is not set");
      }
      if (!list(System.getProperty(ALLOWED_CLASSES, className)).contains(className)) {
        throw new IllegalArgumentException("-D" + ALLOWED_CLASSES + " does not list " + className);
      }
      provider = Utils.newInstance(className, ConfigProvider.class);
      provider.configure(Utils.entriesWithPrefix(configs, prefix + "param."));
      loaded.put(name, provider);
    }
    return provider;
  }

  @Override
  public void close() {
    loaded.forEach((name, provider) -> Utils.closeQuietly(provider, "config provider " + name));
    loaded.clear();
  }
}
