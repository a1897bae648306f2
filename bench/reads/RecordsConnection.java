import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;

/**
 * One HTTP connection to a partition's records. The JDK's client costs more CPU per request than the
 * broker, and would hide the differences between levels.
 */
final class RecordsConnection {
  private static final String LENGTH = "content-length:";

  private final int port;
  private final String path;
  private InputStream in;
  private OutputStream out;

  RecordsConnection(int port, String topic) {
    this.port = port;
    this.path = "/v1/topics/" + topic + "/partitions/0/records?";
  }

  /** On first use, because the broker closes a connection that sends nothing. */
  private void connect() throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(30_000);
    in = new BufferedInputStream(socket.getInputStream());
    out = socket.getOutputStream();
  }

  /** Returns the response's body, or null for a redirect. */
  String call(String method, String query, String body) throws IOException {
    if (out == null) {
      connect();
    }
    String request =
        method + " " + path + query + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: ";
    out.write((request + body.length() + "\r\n\r\n" + body).getBytes(UTF_8));
    String status = line();
    int length = 0;
    for (String header = line(); !header.isEmpty(); header = line()) {
      if (header.regionMatches(true, 0, LENGTH, 0, LENGTH.length())) {
        length = Integer.parseInt(header.substring(LENGTH.length()).strip());
      }
    }
    String response = new String(in.readNBytes(length), UTF_8);
    if (status.contains(" 307 ")) {
      return null;
    }
    if (!status.contains(" 200 ")) {
      throw new IOException(method + " " + path + query + ": " + status + " " + response);
    }
    return response;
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
}
