package dev.tidemark.schemas.client;

import java.util.Map;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.jspecify.annotations.Nullable;

/** Finds a registry's login in a Kafka client's configs. */
public final class RegistryLogin {
  /** The keys of Confluent's clients. */
  public static final String URL = "schema.registry.url";

  public static final String USER_INFO = "basic.auth.user.info";

  private RegistryLogin() {}

  /** {@code USER:PASSWORD} of a PLAIN or SCRAM login; null for any other. */
  public static @Nullable String ofSasl(Map<String, String> configs) {
    String jaas = configs.get(SaslConfigs.SASL_JAAS_CONFIG);
    if (jaas == null) {
      return null;
    }
    var context =
        JaasContext.loadClientContext(Map.of(SaslConfigs.SASL_JAAS_CONFIG, new Password(jaas)));
    Map<String, ?> options = context.configurationEntries().get(0).getOptions();
    return options.containsKey("username") && options.containsKey("password")
        ? options.get("username") + ":" + options.get("password")
        : null;
  }
}
