package dev.tidemark.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.server.call.Caller;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.security.sasl.AuthenticationException;

/**
 * Checks that a bootstrap server accepts connections, speaks the Kafka protocol and advertises a
 * broker that is reachable from here. On any of these problems, a Kafka client would retry for a
 * minute without reporting the cause.
 */
final class BootstrapProbe {
  private static final int CONNECT_TIMEOUT_MS = 3_000;
  private static final int RESPONSE_TIMEOUT_MS = 4_000;
  private static final int MAX_RESPONSE_BYTES = 1 << 20;

  /**
   * After this time, no further advertised broker is tried. Each broker that hangs costs a connect
   * timeout.
   */
  private static final int REACH_TIMEOUT_MS = 2 * CONNECT_TIMEOUT_MS;

  /** The first two bytes of the alert that a TLS listener may send in response to plaintext. */
  private static final int TLS_ALERT = 0x1503;

  private static final short METADATA = 3;
  private static final short METADATA_VERSION = 1;
  private static final short API_VERSIONS = 18;

  /** Arbitrary. A response with another id is not from a broker. */
  private static final int CORRELATION_ID = 0x71de;

  private BootstrapProbe() {}

  /**
   * Returns normally if clients can use this server.
   *
   * @throws IOException if no broker responds; the message does not name the server
   * @throws CommandException if a broker responds, but clients could not use it
   */
  static void check(ServerAddress server, Caller caller, ConnectionAdvice advice)
      throws IOException, CommandException {
    byte[] noTopics = new byte[4];
    ByteBuffer metadata;
    try (Socket socket = connect(server)) {
      if (caller.equals(Caller.PLAINTEXT)) {
        roundTrip(socket, API_VERSIONS, (short) 0, new byte[0], advice);
        metadata = roundTrip(socket, METADATA, METADATA_VERSION, noTopics, advice);
      } else {
        ByteBuffer request = request(METADATA, METADATA_VERSION, noTopics);
        metadata = caller.send(server.host(), server.port(), request).position(Integer.BYTES);
      }
    } catch (AuthenticationException e) {
      throw CommandException.failed("cannot connect to " + server + ": " + e.getMessage());
    }
    requireOneReachable(server, brokers(metadata));
  }

  private static ByteBuffer request(short api, short version, byte[] body) {
    byte[] client = "tidemark-cli".getBytes(UTF_8);
    ByteBuffer request = ByteBuffer.allocate(4 + 10 + client.length + body.length);
    request.putInt(request.capacity() - 4);
    request.putShort(api).putShort(version).putInt(CORRELATION_ID);
    return request.putShort((short) client.length).put(client).put(body).flip();
  }

  private static Socket connect(ServerAddress server) throws IOException {
    Socket socket = new Socket();
    try {
      InetSocketAddress address = new InetSocketAddress(server.host(), server.port());
      if (address.isUnresolved()) {
        throw new IOException("the host name " + server.host() + " is unknown");
      }
      socket.connect(address, CONNECT_TIMEOUT_MS);
      socket.setSoTimeout(RESPONSE_TIMEOUT_MS);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e instanceof UnknownHostException
          ? new IOException("the host name " + server.host() + " is unknown", e)
          : e;
    }
  }

  /** Sends a request and returns the response after its correlation id. */
  private static ByteBuffer roundTrip(
      Socket socket, short api, short version, byte[] body, ConnectionAdvice advice)
      throws IOException {
    try {
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      out.write(request(api, version, body).array());
      out.flush();
      DataInputStream in = new DataInputStream(socket.getInputStream());
      int bytes = in.readInt();
      if (bytes >>> Short.SIZE == TLS_ALERT) {
        throw new EOFException();
      }
      if (bytes < 4 || bytes > MAX_RESPONSE_BYTES || in.readInt() != CORRELATION_ID) {
        throw notKafka("it sent an unexpected response");
      }
      byte[] response = new byte[bytes - 4];
      in.readFully(response);
      return ByteBuffer.wrap(response);
    } catch (SocketTimeoutException e) {
      throw notKafka(
          "it sent no response within "
              + RESPONSE_TIMEOUT_MS / 1000
              + " s; a broker there may still be starting, or hung");
    } catch (EOFException e) {
      throw notKafka(
          "it closed the connection, as a broker that requires TLS or SASL does; set security.protocol in a file for "
              + advice.configOption());
    }
  }

  private static IOException notKafka(String detail) {
    return new ProtocolException("no Kafka response from the server: " + detail);
  }

  private static List<ServerAddress> brokers(ByteBuffer response) throws IOException {
    try {
      List<ServerAddress> brokers = new ArrayList<>();
      int count = response.getInt();
      for (int i = 0; i < count; i++) {
        response.getInt(); // node id
        String host = readString(response);
        brokers.add(new ServerAddress(host, response.getInt()));
        readString(response); // rack
      }
      return brokers;
    } catch (BufferUnderflowException e) {
      throw notKafka("it sent an unexpected response");
    }
  }

  private static String readString(ByteBuffer response) throws IOException {
    int bytes = response.getShort();
    if (bytes > response.remaining()) {
      throw notKafka("it sent an unexpected response");
    }
    byte[] text = new byte[Math.max(0, bytes)];
    response.get(text);
    return new String(text, UTF_8);
  }

  /**
   * Fails if none of the advertised brokers is reachable. One is enough, because Metadata also
   * lists brokers that died recently, and without an active controller those are never fenced.
   */
  private static void requireOneReachable(ServerAddress server, List<ServerAddress> brokers)
      throws CommandException {
    long startedNs = System.nanoTime();
    List<String> unreachable = new ArrayList<>();
    for (ServerAddress broker : serverFirst(server, brokers)) {
      try {
        connect(broker).close();
        return;
      } catch (IOException e) {
        unreachable.add(broker + " (" + FailureText.of(e) + ")");
      }
      if (System.nanoTime() - startedNs > TimeUnit.MILLISECONDS.toNanos(REACH_TIMEOUT_MS)) {
        break;
      }
    }
    if (!unreachable.isEmpty()) {
      throw CommandException.failed(
          "the broker at "
              + server
              + " advertises "
              + String.join(" and ", unreachable)
              + ", which cannot be reached from here; set advertised.listeners of that broker to a reachable address");
    }
  }

  private static List<ServerAddress> serverFirst(
      ServerAddress server, List<ServerAddress> brokers) {
    List<ServerAddress> sorted = new ArrayList<>(brokers);
    sorted.sort(Comparator.comparing(broker -> !broker.equals(server)));
    return sorted;
  }
}
