package dev.tidemark.cli.apply;

import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;

/** Forwards connections to a port on loopback, with a latency on the way back. */
final class SlowLink implements AutoCloseable {
  private final ServerSocket listener;
  private volatile int delayMs;

  SlowLink(int targetPort) throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    listener = new ServerSocket(0, 0, loopback);
    CompletableFuture<?> _ =
        ClusterCalls.async(() -> {
          while (true) { // until accept fails on the closed listener
            serve(listener.accept(), loopback, targetPort);
          }
        });
  }

  private void serve(Socket client, InetAddress host, int port) {
    CompletableFuture<?> _ =
        ClusterCalls.async(() -> {
          try (client;
              Socket server = new Socket(host, port)) {
            return CompletableFuture.anyOf(
                    copy(client, server, () -> 0), copy(server, client, () -> delayMs))
                .get();
          }
        });
  }

  private static CompletableFuture<?> copy(Socket from, Socket to, IntSupplier latencyMs) {
    return ClusterCalls.async(() -> {
      byte[] buffer = new byte[1 << 16];
      for (int count; (count = from.getInputStream().read(buffer)) >= 0; ) {
        Thread.sleep(latencyMs.getAsInt());
        to.getOutputStream().write(buffer, 0, count);
      }
      return null;
    });
  }

  int port() {
    return listener.getLocalPort();
  }

  void delayResponses(int latencyMs) {
    delayMs = latencyMs;
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
