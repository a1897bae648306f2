package dev.tidemark.bench.rig;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * One process of the {@link Relay}: the least that a replicated log must do with its bytes.
 *
 * <p>A connection carries frames, each a 4-byte length and that many bytes, and is appended to a
 * file of its own. The node that a client connects to is that connection's leader, and pushes the
 * file to both followers with sendfile. A follower acknowledges each appended frame with an empty
 * one, and the leader does so once both followers have. Each node thus copies a byte twice: from
 * the socket to a direct buffer, and from there to the page cache. There are no checksums, indexes,
 * syncs or retries, and any I/O error ends the process.
 */
public final class RelayNode {
  /** Large enough to spread the cost of a system call, and small enough for a core's cache. */
  private static final int BUFFER_BYTES = 256 * 1024;

  private static final int ACK_BYTES = Integer.BYTES;
  private static final int MAX_ACKS_PER_CALL = 256;

  private interface Job {
    void run() throws IOException;
  }

  private interface Role {
    void serve(SocketChannel connection, FileChannel file) throws IOException;
  }

  private final Path directory;
  private final int firstFollowerPort;
  private final int secondFollowerPort;

  private RelayNode(Path directory, int firstFollowerPort, int secondFollowerPort) {
    this.directory = directory;
    this.firstFollowerPort = firstFollowerPort;
    this.secondFollowerPort = secondFollowerPort;
  }

  /** Takes a directory, the client port, the replication port, and those of the other two nodes. */
  public static void main(String[] args) throws IOException {
    var node =
        new RelayNode(Path.of(args[0]), Integer.parseInt(args[3]), Integer.parseInt(args[4]));
    node.listen(Integer.parseInt(args[1]), node::lead);
    node.listen(Integer.parseInt(args[2]), RelayNode::follow);
  }

  private void listen(int port, Role role) throws IOException {
    ServerSocketChannel listener = ServerSocketChannel.open().bind(loopback(port));
    start(() -> {
      while (listener.isOpen()) {
        SocketChannel connection = listener.accept();
        start(() -> serve(connection, role));
      }
    });
  }

  private void serve(SocketChannel connection, Role role) throws IOException {
    try (connection;
        FileChannel file = FileChannel.open(Files.createTempFile(directory, "", ""), READ, WRITE)) {
      role.serve(connection.setOption(StandardSocketOptions.TCP_NODELAY, true), file);
    }
  }

  private void lead(SocketChannel client, FileChannel file) throws IOException {
    SocketChannel first = connect(firstFollowerPort);
    SocketChannel second = connect(secondFollowerPort);
    start(() -> forwardAcks(first, second, client));
    ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    for (long end = 0; append(client, buffer, file); end += buffer.limit()) {
      transfer(file, end, buffer.limit(), first);
      transfer(file, end, buffer.limit(), second);
    }
    second.shutdownOutput();
    first.shutdownOutput(); // last, because forwardAcks closes both when this follower has ended
  }

  private static void follow(SocketChannel leader, FileChannel file) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    ByteBuffer zeros = ByteBuffer.allocateDirect(MAX_ACKS_PER_CALL * ACK_BYTES);
    FrameCounter frames = new FrameCounter();
    while (append(leader, buffer, file)) {
      for (int left = frames.endingIn(buffer); left > 0; left -= MAX_ACKS_PER_CALL) {
        leader.write(zeros.clear().limit(Math.min(left, MAX_ACKS_PER_CALL) * ACK_BYTES));
      }
    }
  }

  /** Both followers send the same bytes, so the client gets each byte once both have sent it. */
  private static void forwardAcks(SocketChannel first, SocketChannel second, SocketChannel client)
      throws IOException {
    ByteBuffer acks = ByteBuffer.allocateDirect(MAX_ACKS_PER_CALL * ACK_BYTES);
    try (first;
        second) {
      while (first.read(acks.clear()) > 0) {
        acks.flip();
        while (acks.hasRemaining()) {
          if (second.read(acks) < 0) {
            throw new IOException("A follower closed its connection");
          }
        }
        client.write(acks.flip());
      }
    }
  }

  /** Appends what has arrived, and leaves it in the buffer. Returns false at the stream's end. */
  private static boolean append(SocketChannel source, ByteBuffer buffer, FileChannel file)
      throws IOException {
    if (source.read(buffer.clear()) < 0) {
      return false;
    }
    buffer.flip();
    while (buffer.hasRemaining()) {
      file.write(buffer);
    }
    buffer.rewind();
    return true;
  }

  private static void transfer(FileChannel file, long position, int bytes, SocketChannel target)
      throws IOException {
    for (long sent = 0; sent < bytes; ) {
      sent += file.transferTo(position + sent, bytes - sent, target);
    }
  }

  static SocketChannel connect(int port) throws IOException {
    return SocketChannel.open(loopback(port)).setOption(StandardSocketOptions.TCP_NODELAY, true);
  }

  private static InetSocketAddress loopback(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  private static void start(Job job) {
    Runnable exitOnError =
        () -> {
          try {
            job.run();
          } catch (IOException e) {
            System.err.println("The relay failed: " + e);
            System.exit(1);
          }
        };
    new Thread(exitOnError).start();
  }

  /** Finds the ends of frames in a stream that arrives in arbitrary pieces. */
  static final class FrameCounter {
    private int lengthBytesRead;

    /** The frame's length while that is being read, and then the number of its missing bytes. */
    private int remaining;

    /** Consumes the stream's next piece, and returns how many frames end in it. */
    int endingIn(ByteBuffer piece) {
      int frames = 0;
      while (piece.hasRemaining()) {
        if (lengthBytesRead < Integer.BYTES) {
          remaining = (remaining << Byte.SIZE) | Byte.toUnsignedInt(piece.get());
          lengthBytesRead++;
        } else {
          int skipped = Math.min(remaining, piece.remaining());
          piece.position(piece.position() + skipped);
          remaining -= skipped;
        }
        if (lengthBytesRead == Integer.BYTES && remaining == 0) {
          lengthBytesRead = 0;
          frames++;
        }
      }
      return frames;
    }
  }
}
