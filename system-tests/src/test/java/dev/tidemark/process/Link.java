package dev.tidemark.process;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.jspecify.annotations.Nullable;

/**
 * A proxy, at its own address, for the connections from one node to a listener of another. A cut
 * direction passes neither bytes nor a close, and new connections are accepted but not forwarded.
 * Held data is delivered when the cut is healed. While the target has no process, connections are
 * refused, as its kernel would do.
 */
final class Link {
  private static final int BUFFER_BYTES = 64 * 1024;

  private final InetSocketAddress at;
  private final InetSocketAddress to;
  private @Nullable ServerSocket listening;
  private @Nullable Thread accepting;
  private boolean alive;
  private boolean closed;
  private boolean callsCut;
  private boolean answersCut;

  /**
   * Creates a link.
   *
   * @param at the address that the calling node connects to
   * @param toPort the target's port on 127.0.0.1
   */
  Link(String at, int atPort, int toPort) {
    this.at = new InetSocketAddress(at, atPort);
    this.to = new InetSocketAddress(InetAddress.getLoopbackAddress(), toPort);
  }

  /** Sets whether the target has a process. */
  synchronized void setAlive(boolean alive) throws IOException {
    this.alive = alive;
    listenIfNeeded();
  }

  /** Sets which directions are held back: from the caller, and from the target. */
  synchronized void cut(boolean calls, boolean answers) throws IOException {
    callsCut = calls;
    answersCut = answers;
    listenIfNeeded();
    notifyAll();
  }

  synchronized boolean requestsAreCut() {
    return callsCut;
  }

  synchronized boolean responsesAreCut() {
    return answersCut;
  }

  synchronized void close() throws IOException {
    closed = true;
    listenIfNeeded();
    notifyAll();
  }

  /** Keeps listening while the link is cut, because a refusal would not get through either. */
  private void listenIfNeeded() throws IOException {
    boolean needed = !closed && (alive || callsCut || answersCut);
    ServerSocket socket = listening;
    if (needed && socket == null) {
      ServerSocket opened = new ServerSocket();
      opened.setReuseAddress(true);
      opened.bind(at);
      listening = opened;
      accepting = daemon(() -> accept(opened));
    } else if (!needed && socket != null) {
      socket.close();
      listening = null;
      awaitRefusals();
    }
  }

  /**
   * The kernel accepts connections for a closed socket as long as a thread is blocked in accept.
   */
  private void awaitRefusals() {
    try {
      requireNonNull(accepting).join();
    } catch (InterruptedException e) {
      throw new IllegalStateException("nobody interrupts a link", e);
    }
  }

  private Thread daemon(Runnable work) {
    Thread thread = new Thread(work, "link-" + at);
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  private void accept(ServerSocket socket) {
    try {
      while (true) {
        Socket caller = socket.accept();
        var _ = daemon(() -> connectToTarget(caller));
      }
    } catch (IOException e) {
      return; // closed
    }
  }

  private void connectToTarget(Socket caller) {
    try {
      awaitHealed(true);
      awaitHealed(false);
      Socket called = new Socket(to.getAddress(), to.getPort());
      caller.setTcpNoDelay(true);
      called.setTcpNoDelay(true);
      var _ = daemon(() -> forward(called, caller, false));
      forward(caller, called, true);
    } catch (IOException e) {
      close(caller); // the target is not listening
    }
  }

  private void forward(Socket from, Socket to, boolean calls) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        awaitHealed(calls);
        out.write(buffer, 0, read);
      }
    } catch (IOException e) {
      // One side disconnected; the other sees a normal close.
    }
    try {
      awaitHealed(calls);
    } finally {
      close(from);
      close(to);
    }
  }

  private synchronized void awaitHealed(boolean calls) {
    while (!closed && (calls ? callsCut : answersCut)) {
      try {
        wait();
      } catch (InterruptedException e) {
        throw new IllegalStateException("nobody interrupts a link", e);
      }
    }
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }
}
