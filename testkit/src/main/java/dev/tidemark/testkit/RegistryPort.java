package dev.tidemark.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntSupplier;

/**
 * One port for the schema registry, which passes each connection to a broker that is running. A
 * test can then kill any broker, as if a load balancer stood before them. Thread-safe.
 */
final class RegistryPort implements AutoCloseable {
  private final ServerSocket listener =
      new ServerSocket(0, 0, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}));
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final IntSupplier brokerPort;

  /** {@code brokerPort} returns 0 while no broker is running. */
  RegistryPort(IntSupplier brokerPort) throws IOException {
    this.brokerPort = brokerPort;
    start(this::acceptAll);
  }

  String url() {
    return "http://127.0.0.1:" + listener.getLocalPort();
  }

  private static void start(Runnable work) {
    Thread thread = new Thread(work, "tidemark-registry-port");
    thread.setDaemon(true);
    thread.start();
  }

  private void acceptAll() {
    try {
      while (true) {
        Socket client = listener.accept();
        start(() -> connect(client));
      }
    } catch (IOException closed) {
      sockets.forEach(RegistryPort::close);
    }
  }

  private void connect(Socket client) {
    sockets.add(client);
    try (client;
        Socket broker = new Socket(listener.getInetAddress(), brokerPort.getAsInt())) {
      start(() -> copy(broker, client));
      copy(client, broker);
    } catch (IOException expected) {
      // The client sees a closed connection, as it would at a broker that is down.
    } finally {
      sockets.remove(client);
    }
  }

  private static void copy(Socket from, Socket to) {
    try {
      to.setTcpNoDelay(true);
      long _ = from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException expected) {
      // Either end has gone.
    } finally {
      close(to);
    }
  }

  private static void close(AutoCloseable socket) {
    try {
      socket.close();
    } catch (Exception expected) {
      // It is of no further use either way.
    }
  }

  @Override
  public void close() {
    close(listener);
  }
}
