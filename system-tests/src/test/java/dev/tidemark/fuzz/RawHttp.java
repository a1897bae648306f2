package dev.tidemark.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.HashMap;
import java.util.Map;

/** An HTTP connection that sends bytes as they are. */
final class RawHttp implements AutoCloseable {
  private static final int TIMEOUT_MS = 60_000;

  record Response(int status, Map<String, String> headers, String body) {
    boolean endsConnection() {
      return "close".equals(headers.get("Connection"));
    }
  }

  private final Socket socket;
  private final InputStream in;

  RawHttp(int port) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(TIMEOUT_MS);
    socket.setTcpNoDelay(true);
    socket.setSoLinger(true, 0); // or a long run would use up the local ports
    in = new BufferedInputStream(socket.getInputStream());
  }

  /** False if the node has closed the connection, which it may after rejecting a request's head. */
  boolean send(byte[] bytes, int length) throws IOException {
    try {
      socket.getOutputStream().write(bytes, 0, length);
      return true;
    } catch (SocketException e) {
      return false;
    }
  }

  Response read(boolean isHead) throws IOException {
    int status = Integer.parseInt(line().split(" ", 3)[1]);
    Map<String, String> headers = new HashMap<>();
    for (String line = line(); !line.isEmpty(); line = line()) {
      String[] pair = line.split(": ", 2);
      headers.put(pair[0], pair[1]);
    }
    if (!headers.containsKey("Content-Length")) { // a stream, which ends its connection
      return new Response(status, headers, new String(in.readAllBytes(), UTF_8));
    }
    int length = isHead ? 0 : Integer.parseInt(headers.get("Content-Length"));
    return new Response(status, headers, new String(in.readNBytes(length), UTF_8));
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("The node closed the connection without a response");
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
