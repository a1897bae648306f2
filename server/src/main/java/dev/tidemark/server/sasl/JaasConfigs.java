package dev.tidemark.server.sasl;

import dev.tidemark.config.InvalidConfigException;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.security.JaasContext;
import org.jspecify.annotations.Nullable;

/**
 * Loads JAAS configs, and reports which source is invalid. The parsers' own messages are never
 * passed on, since they quote the offending text, which may be a password.
 */
public final class JaasConfigs {
  static final String FILE_PROPERTY = "java.security.auth.login.config";

  private static final Pattern LINE = Pattern.compile("Line (\\d+):");

  private JaasConfigs() {}

  /**
   * Runs one of Kafka's JAAS loaders, and converts its failure to an {@link
   * InvalidConfigException}.
   *
   * @param key the full name of {@code sasl.jaas.config}
   * @param value that key's value; if it is null, the JAAS file applies
   * @param entry the most general name that the loader looks for in the JAAS file
   * @param module the login module to show in an example
   */
  public static JaasContext load(
      String key,
      @Nullable String value,
      String entry,
      String module,
      Supplier<JaasContext> loader) {
    try {
      return loader.get();
    } catch (InvalidConfigException e) {
      throw e;
    } catch (RuntimeException e) {
      String form =
          module
              + " required option=\"value\" ...; with the semicolon, with each value in double quotes, and with a module that -Dorg.apache.kafka.allowed.login.modules allows";
      String file = System.getProperty(FILE_PROPERTY);
      if (value != null || file == null) {
        throw new InvalidConfigException(
            "%s is %s. Its form is: %s. Put \\ at the end of each continued line."
                .formatted(key, value == null ? "missing" : "invalid", form));
      }
      Matcher line = LINE.matcher(String.valueOf(e.getMessage()));
      throw new InvalidConfigException(
          "The JAAS file %s (-D%s) %s. It must be UTF-8 without a byte order mark, and have an entry %s { ... }; that holds: %s. Correct it, or set %s."
              .formatted(
                  file,
                  FILE_PROPERTY,
                  line.find()
                      ? "has a syntax error in or just before line " + line.group(1)
                      : "is invalid, or this user cannot read it",
                  entry,
                  form,
                  key));
    }
  }
}
