package dev.tidemark.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Finds unused local ports. They are below the ephemeral range, where an outgoing connection could
 * take one before its node listens or while the node restarts.
 */
public final class FreePorts {
  private static final int FIRST = 21_000;
  private static final int RANGE = 8_000;
  private static final int ATTEMPTS = 100;

  /** Concurrent JVMs start far apart, although their process ids are close. */
  private static int next = (int) (ProcessHandle.current().pid() * 997 % RANGE);

  private FreePorts() {}

  /** Returns consecutive ports. */
  public static synchronized List<Integer> take(int count) throws IOException {
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      List<Integer> ports = IntStream.range(FIRST + next, FIRST + next + count).boxed().toList();
      next = (next + count) % RANGE;
      if (ports.stream().allMatch(FreePorts::isFree)) {
        return ports;
      }
    }
    throw new IOException("no " + count + " free ports in a row");
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }
}
