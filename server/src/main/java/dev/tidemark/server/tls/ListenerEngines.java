package dev.tidemark.server.tls;

import static java.util.Objects.requireNonNull;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.security.GeneralSecurityException;
import java.util.Map;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.security.auth.SslEngineFactory;
import org.jspecify.annotations.Nullable;

/** Gives each connection of a listener BoringSSL's engine where that works, and else the JDK's. */
final class ListenerEngines {
  private final SslEngineFactory jdk;
  private final String verification;
  private final @Nullable BoringSsl boringSsl;
  private final String description;

  ListenerEngines(SslEngineFactory jdk, Map<String, Object> configs, EngineChoice choice) {
    this.jdk = jdk;
    this.verification =
        (String)
            requireNonNull(configs.get(SslConfigs.SSL_ENDPOINT_IDENTIFICATION_ALGORITHM_CONFIG));
    BoringSsl created = null;
    String obstacle;
    if (!(jdk instanceof CheckedEngineFactory stores)) {
      obstacle = "ssl.engine.factory.class is set";
    } else if (choice == EngineChoice.JDK) {
      obstacle = "";
    } else {
      try {
        SSLEngine template = jdk.createServerSslEngine(null, -1);
        obstacle = BoringSslLimits.obstacle(configs, template, jdk.keystore());
        created = obstacle == null ? new BoringSsl(stores, template, verification, choice) : null;
      } catch (GeneralSecurityException | SSLException e) {
        obstacle = "BoringSSL rejects the stores: " + TlsErrors.rootMessage(e);
      }
    }
    this.boringSsl = created;
    if (created == null) {
      this.description =
          "the JDK's engine" + (requireNonNull(obstacle).isEmpty() ? "" : ", because " + obstacle);
    } else {
      this.description =
          created.servesEveryClient()
              ? "BoringSSL for TLS 1.3"
              : "BoringSSL for TLS 1.3 between nodes, and with the JDK's engine for clients, because it asks for their certificates";
    }
  }

  /** The engine for an accepted connection, whose {@code firstBytes} are not consumed. */
  SSLEngine accepting(ByteBufAllocator allocator, ByteBuf firstBytes) {
    SSLEngine fast = boringSsl == null ? null : boringSsl.serverEngine(allocator, firstBytes);
    return fast == null ? jdk.createServerSslEngine(null, -1) : fast;
  }

  /** The engine for a connection to {@code host}. */
  SSLEngine connecting(ByteBufAllocator allocator, String host, int port) {
    SSLEngine fast = boringSsl == null ? null : boringSsl.clientEngine(allocator, host, port);
    return fast == null ? jdk.createClientSslEngine(host, port, verification) : fast;
  }

  void onConnectFailed(SSLEngine engine, String host, int port, String reason) {
    if (boringSsl != null) {
      boringSsl.onConnectFailed(engine, host, port, reason);
    }
  }

  /** Completes "encrypts with", for the log. */
  String description() {
    return description;
  }
}
