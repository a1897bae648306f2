package dev.tidemark.server.call;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;

/** The {@link Caller} for PLAINTEXT, which opens a connection for each request. */
final class PlaintextCaller {
  static final int CONNECT_TIMEOUT_MS = 3_000;
  static final int MAX_RESPONSE_BYTES = 64 << 20;

  private PlaintextCaller() {}

  static ByteBuffer send(String host, int port, ByteBuffer frame, int timeoutMs)
      throws IOException {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(host, port), Math.min(timeoutMs, CONNECT_TIMEOUT_MS));
      socket.setSoTimeout(timeoutMs);
      socket.getOutputStream().write(frame.array(), frame.arrayOffset(), frame.remaining());
      DataInputStream in = new DataInputStream(socket.getInputStream());
      int bytes = in.readInt();
      if (bytes < 0 || bytes > MAX_RESPONSE_BYTES) {
        throw new IOException("it announced a response of " + bytes + " bytes");
      }
      byte[] response = new byte[bytes];
      in.readFully(response);
      return ByteBuffer.wrap(response);
    }
  }
}
