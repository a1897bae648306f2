package dev.tidemark.sasl;

import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.scram.ScramLoginModule;

/** A standalone node in this JVM whose listener has all four mechanisms, each with user alice. */
public final class SaslNode {
  public static final String PASSWORD = "alice-s3cret";
  static final List<String> SCRAM_USERS =
      List.of(
          "SCRAM-SHA-256=[name=alice,password=" + PASSWORD + "]",
          "SCRAM-SHA-512=[name=alice,password=" + PASSWORD + ",iterations=8192]");

  private SaslNode() {}

  static Map<String, String> configs(Path directory) {
    Map<String, String> configs = new HashMap<>();
    configs.put("listeners", "SASL_PLAINTEXT://127.0.0.1:0");
    configs.put("log.dirs", directory.resolve("data").toString());
    configs.put("offsets.topic.num.partitions", "1");
    configs.put("group.initial.rebalance.delay.ms", "0");
    configs.put("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER");
    configs.put(
        "listener.name.sasl_plaintext.plain.sasl.jaas.config",
        "%s required user_alice=\"%s\";".formatted(PlainLoginModule.class.getName(), PASSWORD));
    return configs;
  }

  public static BrokerProcess start(
      Path directory, IdentityProvider provider, Map<String, String> more)
      throws IOException, InterruptedException {
    Map<String, String> configs = configs(directory);
    configs.putAll(provider.brokerConfigs());
    configs.putAll(more);
    return BrokerProcess.start(configs, FormatOptions.DEFAULTS.withScram(SCRAM_USERS));
  }

  /** For a Java client with PLAIN or SCRAM. */
  public static Map<String, Object> client(
      int port, String mechanism, String user, String password) {
    return client(port, mechanism, jaas(mechanism, user, password));
  }

  /** For a Java client that gets its token from the provider. */
  public static Map<String, Object> client(int port, IdentityProvider provider, String user) {
    Map<String, Object> configs = client(port, "OAUTHBEARER", jaas("OAUTHBEARER", user, "unused"));
    configs.put(
        "sasl.login.callback.handler.class", OAuthBearerLoginCallbackHandler.class.getName());
    configs.put("sasl.oauthbearer.token.endpoint.url", provider.url("token"));
    return configs;
  }

  static String jaas(String mechanism, String user, String password) {
    if (mechanism.equals("OAUTHBEARER")) {
      return "%s required clientId=\"%s\" clientSecret=\"%s\";"
          .formatted(OAuthBearerLoginModule.class.getName(), user, password);
    }
    Class<?> module = mechanism.equals("PLAIN") ? PlainLoginModule.class : ScramLoginModule.class;
    return "%s required username=\"%s\" password=\"%s\";"
        .formatted(module.getName(), user, password);
  }

  static Map<String, Object> client(int port, String mechanism, String jaas) {
    return new HashMap<>(
        Map.of(
            "bootstrap.servers",
            "127.0.0.1:" + port,
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.mechanism",
            mechanism,
            "sasl.jaas.config",
            jaas));
  }
}
