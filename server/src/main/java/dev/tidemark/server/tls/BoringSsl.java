package dev.tidemark.server.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.security.GeneralSecurityException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * BoringSSL's engines for one listener's stores. The JDK's key and trust managers still choose and
 * verify the certificates, so both engines trust the same peers. Thread-safe.
 *
 * <p>BoringSSL only gets TLS 1.3, where both engines have the same suites. In TLS 1.2 it lacks DHE
 * and most CBC suites, and would not follow the JDK's restrictions.
 *
 * <p>BoringSSL verifies a handshake only from an RSA, P-256 or P-384 key, and Netty cannot change
 * that. A client with another key would send no certificate, and so be rejected or anonymous. A
 * listener that asks for certificates therefore uses BoringSSL only for a client that says that its
 * key fits, which nodes do with an ALPN name. In the other direction, a node that fails to verify
 * another, or finds it without TLS 1.3, retries with the JDK's engine.
 *
 * <p>The garbage collector frees the native contexts, after their last connection.
 */
final class BoringSsl {
  /** No server selects it. A false claim only makes the client's own handshake fail. */
  private static final String VERIFIABLE_KEY = "tidemark-boringssl";

  private static final byte[] VERIFIABLE_KEY_BYTES = VERIFIABLE_KEY.getBytes(US_ASCII);

  /** The codes of P-256, P-384, P-521 and X25519. Only the JDK has X448 and the FFDHE groups. */
  private static final Set<Integer> GROUPS = Set.of(23, 24, 25, 29);

  /** Far more than a cluster has nodes. */
  private static final int MAX_JDK_PEERS = 1_000;

  private final @Nullable SslContext server;
  private final SslContext client;
  private final boolean servesEveryClient;
  private final Set<String> jdkPeers = ConcurrentHashMap.newKeySet();

  /**
   * Call only if {@link BoringSslLimits} finds no obstacle.
   *
   * @param template a server engine of the JDK, with the listener's configs applied
   * @param verification ssl.endpoint.identification.algorithm
   */
  BoringSsl(
      CheckedEngineFactory stores, SSLEngine template, String verification, EngineChoice choice)
      throws GeneralSecurityException, SSLException {
    KeyManagerFactory keys = stores.keyManagers();
    TrustManagerFactory trust = stores.trustManagers();
    ClientAuth auth =
        template.getNeedClientAuth()
            ? ClientAuth.REQUIRE
            : template.getWantClientAuth() ? ClientAuth.OPTIONAL : ClientAuth.NONE;
    this.servesEveryClient = auth == ClientAuth.NONE || choice == EngineChoice.BORINGSSL;
    this.server =
        keys == null ? null : build(SslContextBuilder.forServer(keys).clientAuth(auth), trust);
    this.client =
        build(
            SslContextBuilder.forClient()
                .keyManager(keys)
                .endpointIdentificationAlgorithm(verification.isEmpty() ? null : verification)
                .applicationProtocolConfig(
                    new ApplicationProtocolConfig(
                        ApplicationProtocolConfig.Protocol.ALPN,
                        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                        VERIFIABLE_KEY)),
            trust);
    // Nodes connect rarely, and a full handshake checks the peer's certificate each time.
    ((OpenSslSessionContext) client.sessionContext()).setSessionCacheEnabled(false);
  }

  private static SslContext build(SslContextBuilder builder, TrustManagerFactory trust)
      throws SSLException {
    return builder
        .sslProvider(SslProvider.OPENSSL)
        .trustManager(trust)
        .protocols(BoringSslLimits.TLS_13)
        .build();
  }

  static boolean isEngine(SSLEngine engine) {
    return engine instanceof ReferenceCountedOpenSslEngine;
  }

  /** False if only other nodes get this engine. */
  boolean servesEveryClient() {
    return servesEveryClient;
  }

  /** Null if the client that sent {@code firstBytes} needs the JDK's engine. */
  @Nullable SSLEngine serverEngine(ByteBufAllocator allocator, ByteBuf firstBytes) {
    boolean fits =
        servesEveryClient
            || ByteBufUtil.indexOf(Unpooled.wrappedBuffer(VERIFIABLE_KEY_BYTES), firstBytes) >= 0;
    return fits && server != null && ClientHello.offersTls13(firstBytes, GROUPS)
        ? server.newEngine(allocator)
        : null;
  }

  /** Null if the peer needs the JDK's engine. */
  @Nullable SSLEngine clientEngine(ByteBufAllocator allocator, String host, int port) {
    return jdkPeers.contains(host + ":" + port) ? null : client.newEngine(allocator, host, port);
  }

  /**
   * Leaves a peer to the JDK's engine if the failure may be due to its key or TLS version, and
   * takes it back if that engine fails too.
   */
  void onConnectFailed(SSLEngine engine, String host, int port, String reason) {
    if (!isEngine(engine)) {
      jdkPeers.remove(host + ":" + port);
    } else if (TlsErrors.mayNeedJdkEngine(reason) && jdkPeers.size() < MAX_JDK_PEERS) {
      jdkPeers.add(host + ":" + port);
    }
  }
}
