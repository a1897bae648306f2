package dev.tidemark.bench.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Optional;

/**
 * One HTTP/1.1 connection. The JDK's client costs more CPU per request than the broker, and would
 * hide the differences between consistency levels.
 */
public final class HttpConnection implements AutoCloseable {
  private static final String LENGTH = "content-length:";

  private final Socket socket;
  private final InputStream in;

  public HttpConnection(int port) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(Tasks.TIMEOUT_SECONDS * 1000);
    in = new BufferedInputStream(socket.getInputStream());
  }

  /** Returns the body of the response, or nothing for a redirect. */
  public Optional<String> call(String method, String target, String body) throws IOException {
    String head = method + " " + target + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: ";
    socket.getOutputStream().write((head + body.length() + "\r\n\r\n" + body).getBytes(UTF_8));
    String status = line();
    int length = 0;
    for (String header = line(); !header.isEmpty(); header = line()) {
      if (header.regionMatches(true, 0, LENGTH, 0, LENGTH.length())) {
        length = Integer.parseInt(header.substring(LENGTH.length()).strip());
      }
    }
    String response = new String(in.readNBytes(length), UTF_8);
    if (status.contains(" 307 ")) {
      return Optional.empty();
    }
    if (!status.contains(" 200 ")) {
      throw new IOException(method + " " + target + ": " + status + " " + response);
    }
    return Optional.of(response);
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("The broker closed the connection");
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
