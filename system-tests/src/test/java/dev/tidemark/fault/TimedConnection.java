package dev.tidemark.fault;

import dev.tidemark.server.call.Caller;
import dev.tidemark.server.tls.TestCertificates;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import javax.net.SocketFactory;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.jspecify.annotations.Nullable;

/** A connection to a node that bounds, as tightly as a client can, when each response was sent. */
final class TimedConnection implements AutoCloseable {
  private static final int WAIT_MS = 20;
  private static final int LOGIN_TIMEOUT_MS = 5_000;
  private static final int LENGTH_BYTES = 4;

  private final Socket socket;

  /** {@code configs} are a Kafka client's, for PLAINTEXT or SASL_SSL. */
  TimedConnection(String address, Map<String, String> configs) throws IOException {
    int port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
    boolean secured = configs.containsKey("sasl.mechanism");
    SocketFactory sockets =
        secured ? TestCertificates.context(configs).getSocketFactory() : SocketFactory.getDefault();
    socket = sockets.createSocket(InetAddress.getLoopbackAddress(), port);
    try {
      socket.setTcpNoDelay(true);
      if (secured) {
        logIn(configs);
      }
      socket.setSoTimeout(WAIT_MS);
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  private void logIn(Map<String, String> configs) throws IOException {
    socket.setSoTimeout(LOGIN_TIMEOUT_MS);
    String mechanism = configs.get("sasl.mechanism");
    SaslClient client = scramClient(mechanism, configs.get("sasl.jaas.config"));
    exchange(new SaslHandshakeRequestData().setMechanism(mechanism));
    byte[] token = client.evaluateChallenge(new byte[0]);
    while (!client.isComplete()) {
      var response =
          (SaslAuthenticateResponseData)
              exchange(new SaslAuthenticateRequestData().setAuthBytes(token));
      if (response.errorCode() != 0) {
        throw new IllegalStateException("the login failed: " + response.errorMessage());
      }
      token = client.evaluateChallenge(response.authBytes());
    }
  }

  private static SaslClient scramClient(String mechanism, String jaas) throws SaslException {
    Map<String, ?> options =
        JaasContext.loadClientContext(Map.of("sasl.jaas.config", new Password(jaas)))
            .configurationEntries()
            .get(0)
            .getOptions();
    return new ScramSaslClient.ScramSaslClientFactory()
        .createSaslClient(
            new String[] {mechanism},
            null,
            "kafka",
            "localhost",
            Map.of(),
            callbacks -> {
              for (Callback callback : callbacks) {
                if (callback instanceof NameCallback name) {
                  name.setName(options.get("username").toString());
                } else if (callback instanceof PasswordCallback password) {
                  password.setPassword(options.get("password").toString().toCharArray());
                }
              }
            });
  }

  private ApiMessage exchange(ApiMessage request) throws IOException {
    Caller overSocket =
        (host, port, frame, timeoutMs) -> {
          socket.getOutputStream().write(frame.array(), frame.arrayOffset(), frame.remaining());
          DataInputStream in = new DataInputStream(socket.getInputStream());
          byte[] response = new byte[in.readInt()];
          in.readFully(response);
          return ByteBuffer.wrap(response);
        };
    return overSocket.call("", 0, request, 1);
  }

  /**
   * A response and the interval in which it was sent.
   *
   * @param requestedNs a time just before the request was sent
   * @param notBeforeNs the last time at which none of it had arrived
   * @param receivedNs the time at which all of it had arrived
   */
  record TimedResponse(ByteBuffer frame, long requestedNs, long notBeforeNs, long receivedNs) {}

  /**
   * Waits for the response without a timeout. Returns null if {@code stopped} becomes true first.
   */
  @Nullable TimedResponse call(ByteBuffer request, BooleanSupplier stopped) throws IOException {
    ByteBuffer frame = ByteBuffer.allocate(LENGTH_BYTES + request.remaining());
    frame.putInt(request.remaining()).put(request);
    long requestedNs = System.nanoTime();
    long notBeforeNs = requestedNs;
    socket.getOutputStream().write(frame.array());
    ByteBuffer answer = ByteBuffer.allocate(LENGTH_BYTES);
    boolean hasLength = false;
    while (answer.hasRemaining()) {
      long askedNs = System.nanoTime();
      int read = read(answer);
      if (read < 0) {
        throw new IOException("the node has closed the connection");
      }
      if (read == 0) {
        if (stopped.getAsBoolean()) {
          return null;
        }
        if (!hasLength && answer.position() == 0) {
          // Loopback delivers at once, so nothing had been sent when the wait ended.
          notBeforeNs = askedNs + TimeUnit.MILLISECONDS.toNanos(WAIT_MS - 1);
        }
      }
      if (!answer.hasRemaining() && !hasLength) {
        hasLength = true;
        answer = ByteBuffer.allocate(answer.getInt(0));
      }
    }
    return new TimedResponse(answer.flip(), requestedNs, notBeforeNs, System.nanoTime());
  }

  /** Returns the number of bytes read, or 0 after a short timeout. */
  private int read(ByteBuffer into) throws IOException {
    try {
      byte[] bytes = new byte[into.remaining()];
      int read = socket.getInputStream().read(bytes);
      if (read > 0) {
        into.put(bytes, 0, read);
      }
      return read;
    } catch (SocketTimeoutException e) {
      return 0;
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
