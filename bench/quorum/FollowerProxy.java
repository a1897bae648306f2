import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.RequestHeader;

/** Forwards replication traffic on loopback, and delays the Fetch requests of one follower. */
final class FollowerProxy {
  static final int NOBODY = 0;
  private static final long DELAY_MS = 100;
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private volatile int slowFollower = NOBODY;

  void slow(int follower) {
    slowFollower = follower;
  }

  void listen(int port, int brokerPort) throws IOException {
    ServerSocket server = new ServerSocket(port, 0, LOOPBACK);
    Callable<Void> accept =
        () -> {
          while (true) {
            Socket follower = server.accept();
            threads.submit(() -> forward(follower, brokerPort));
          }
        };
    threads.submit(accept);
  }

  /** Ends with an exception when either side disconnects. */
  private Void forward(Socket follower, int brokerPort) throws IOException, InterruptedException {
    try (follower;
        Socket leader = new Socket(LOOPBACK, brokerPort)) {
      follower.setTcpNoDelay(true);
      leader.setTcpNoDelay(true);
      threads.submit(
          () -> {
            try (follower) {
              return leader.getInputStream().transferTo(follower.getOutputStream());
            }
          });
      DataInputStream in = new DataInputStream(new BufferedInputStream(follower.getInputStream()));
      while (true) {
        int size = in.readInt();
        ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + size).putInt(size);
        in.readFully(frame.array(), Integer.BYTES, size);
        if (isSlow(frame)) {
          Thread.sleep(DELAY_MS);
        }
        leader.getOutputStream().write(frame.array());
      }
    }
  }

  private boolean isSlow(ByteBuffer request) {
    RequestHeader header = RequestHeader.parse(request);
    return header.apiKey() == ApiKeys.FETCH
        && FetchRequest.parse(new ByteBufferAccessor(request), header.apiVersion()).replicaId()
            == slowFollower;
  }
}
