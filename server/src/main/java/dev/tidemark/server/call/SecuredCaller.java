package dev.tidemark.server.call;

import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.server.sasl.JaasConfigs;
import dev.tidemark.server.tls.CheckedEngineFactory;
import dev.tidemark.server.tls.TlsErrors;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import javax.security.sasl.AuthenticationException;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ByteBufferSend;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.ChannelState;
import org.apache.kafka.common.network.NetworkSend;
import org.apache.kafka.common.network.Selectable;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Caller} for TLS, SASL and bulk transfers, on the network layer of Kafka's clients.
 * Handshakes cost more than most requests, so it keeps one idle connection to each address.
 */
final class SecuredCaller implements Caller {
  private static final String ID = "0";

  private final Map<String, String> configs;
  private final Map<InetSocketAddress, Connection> idle = new HashMap<>();
  private boolean closed;

  SecuredCaller(Map<String, String> clientConfigs) {
    this.configs = new HashMap<>(clientConfigs);
    configs.putIfAbsent("bootstrap.servers", "unused:1");
    CheckedEngineFactory.addTo(configs);
  }

  @Override
  public ByteBuffer send(String host, int port, ByteBuffer frame, int timeoutMs)
      throws IOException {
    InetSocketAddress address = new InetSocketAddress(host, port);
    Connection connection = take(address);
    // Kafka loads classes through the thread's context class loader, which under the testkit may
    // hold a different Kafka version.
    Thread thread = Thread.currentThread();
    ClassLoader previousLoader = thread.getContextClassLoader();
    thread.setContextClassLoader(SecuredCaller.class.getClassLoader());
    try {
      if (connection == null) {
        connection = new Connection();
        connection.connect(address, timeoutMs);
      }
      ByteBuffer response = connection.exchange(frame, timeoutMs);
      connection = keep(address, connection);
      return response;
    } finally {
      thread.setContextClassLoader(previousLoader);
      if (connection != null) {
        connection.close();
      }
    }
  }

  private synchronized @Nullable Connection take(InetSocketAddress address) throws IOException {
    Connection connection = idle.remove(address);
    if (connection != null && !connection.isOpen()) {
      connection.close();
      return null;
    }
    return connection;
  }

  /** Stores the connection as idle. Returns the connection that the caller must close, if any. */
  private synchronized @Nullable Connection keep(InetSocketAddress address, Connection connection) {
    return closed ? connection : idle.put(address, connection);
  }

  @Override
  public synchronized void close() {
    closed = true;
    idle.values().forEach(Connection::close);
    idle.clear();
  }

  /**
   * One connection. Each new connection reloads the key store, and so picks up a renewed
   * certificate.
   */
  private final class Connection {
    private final Metrics metrics;
    private final Selector selector;

    Connection() throws IOException {
      LogContext log = new LogContext();
      ChannelBuilder channels;
      try {
        AbstractConfig parsed = new AbstractConfig(AdminClientConfig.configDef(), configs, false);
        checkJaas(parsed);
        channels = ClientUtils.createChannelBuilder(parsed, Time.SYSTEM, log);
      } catch (ConfigException | InvalidConfigException e) {
        throw new AuthenticationException("the client configs cannot be used: " + e.getMessage());
      } catch (KafkaException | IllegalArgumentException | SecurityException e) {
        throw new AuthenticationException(
            "the client configs cannot be used: " + TlsErrors.ofLoading(e));
      }
      this.metrics = new Metrics();
      this.selector =
          new Selector(
              PlaintextCaller.MAX_RESPONSE_BYTES,
              Selector.NO_IDLE_TIMEOUT_MS,
              metrics,
              Time.SYSTEM,
              "tidemark",
              Map.of(),
              false,
              channels,
              log);
    }

    private void checkJaas(AbstractConfig parsed) {
      if (parsed.getString("security.protocol").toUpperCase(Locale.ROOT).startsWith("SASL_")) {
        String key = "sasl.jaas.config";
        JaasContext jaas =
            JaasConfigs.load(
                key,
                configs.get(key),
                "KafkaClient",
                "LOGIN_MODULE",
                () -> JaasContext.loadClientContext(parsed.values()));
        if (!configs.containsKey("sasl.mechanism")
            && jaas.configurationEntries().stream()
                .noneMatch(entry -> entry.getLoginModuleName().contains("Krb5"))) {
          throw new InvalidConfigException(
              "sasl.mechanism is not set, and Kafka's default is Kerberos. Set it to PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER");
        }
      }
    }

    void connect(InetSocketAddress address, int timeoutMs) throws IOException {
      int size = Selectable.USE_DEFAULT_BUFFER_SIZE;
      selector.connect(ID, address, size, size);
      await(
          () -> selector.isChannelReady(ID),
          Caller.isPlaintext(configs)
              ? Math.min(timeoutMs, PlaintextCaller.CONNECT_TIMEOUT_MS)
              : timeoutMs);
    }

    boolean isOpen() throws IOException {
      selector.poll(0);
      return selector.isChannelReady(ID);
    }

    ByteBuffer exchange(ByteBuffer frame, int timeoutMs) throws IOException {
      selector.send(new NetworkSend(ID, new ByteBufferSend(frame.duplicate())));
      await(() -> !selector.completedReceives().isEmpty(), timeoutMs);
      ByteBuffer response = selector.completedReceives().iterator().next().payload();
      selector.clearCompletedReceives(); // or an idle connection would keep it on the heap
      return response;
    }

    private void await(BooleanSupplier done, int timeoutMs) throws IOException {
      long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
      while (true) {
        long remainingMs = TimeUnit.NANOSECONDS.toMillis(deadlineNs - System.nanoTime());
        if (remainingMs <= 0 || Thread.currentThread().isInterrupted()) {
          throw new SocketTimeoutException("no response within " + timeoutMs + " ms");
        }
        selector.poll(remainingMs);
        if (done.getAsBoolean()) {
          return;
        }
        ChannelState end = selector.disconnected().get(ID);
        if (end != null) {
          throw failure(end);
        }
      }
    }

    private static IOException failure(ChannelState end) {
      RuntimeException cause = end.exception();
      if (cause instanceof SslAuthenticationException) {
        return new AuthenticationException("TLS failed: " + TlsErrors.ofConnection(cause));
      }
      if (cause != null) {
        return new AuthenticationException(
            "authentication failed: "
                + cause.getMessage()
                + ". Check sasl.mechanism and sasl.jaas.config.",
            cause);
      }
      return switch (end.state()) {
        case NOT_CONNECTED -> new ConnectException("Connection refused");
        case AUTHENTICATE ->
            new EOFException(
                "it closed the connection during the handshake; check that security.protocol matches the listener");
        default -> new EOFException("it closed the connection");
      };
    }

    void close() {
      selector.close();
      metrics.close();
    }
  }
}
