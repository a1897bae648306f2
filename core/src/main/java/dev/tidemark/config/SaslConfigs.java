package dev.tidemark.config;

import java.util.List;

/**
 * The limits for connections that have not authenticated; a part of {@link SupportedConfigs}. The
 * other SASL keys belong to a listener, see {@link SecurityConfigs}.
 */
public final class SaslConfigs {
  public static final ConfigDefinition<Integer> FAILURE_DELAY_MS =
      ConfigDefinition.ofInt("connection.failed.authentication.delay.ms", 100, 0);
  public static final ConfigDefinition<Integer> HANDSHAKE_TIMEOUT_MS =
      ConfigDefinition.ofInt("tidemark.sasl.handshake.timeout.ms", 10_000, 1);
  public static final ConfigDefinition<Integer> MAX_PENDING_CONNECTIONS =
      ConfigDefinition.ofInt("tidemark.sasl.max.pending.connections", 512, 1);

  static final List<ConfigDefinition<?>> ALL =
      List.of(FAILURE_DELAY_MS, HANDSHAKE_TIMEOUT_MS, MAX_PENDING_CONNECTIONS);

  private SaslConfigs() {}
}
