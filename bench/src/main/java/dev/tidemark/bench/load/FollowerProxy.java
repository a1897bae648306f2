package dev.tidemark.bench.load;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.RequestHeader;

/** Forwards replication traffic between nodes, and delays the Fetch requests of one follower. */
public final class FollowerProxy implements AutoCloseable {
  public static final int NOBODY = 0;
  private static final long DELAY_MS = 100;
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private final List<ServerSocket> servers = new ArrayList<>();
  private volatile int slowFollower = NOBODY;

  public void listen(int port, int leaderPort) throws IOException {
    ServerSocket server = new ServerSocket(port, 0, LOOPBACK);
    servers.add(server);
    Tasks.inBackground(() -> {
      while (true) {
        Socket follower = server.accept();
        Tasks.inBackground(() -> forward(follower, leaderPort));
      }
    });
  }

  public void delay(int follower) {
    slowFollower = follower;
  }

  private Void forward(Socket follower, int leaderPort) throws IOException, InterruptedException {
    try (follower;
        Socket leader = new Socket(LOOPBACK, leaderPort)) {
      follower.setTcpNoDelay(true);
      leader.setTcpNoDelay(true);
      Tasks.inBackground(() -> {
        try (follower) {
          return leader.getInputStream().transferTo(follower.getOutputStream());
        }
      });
      DataInputStream in = new DataInputStream(new BufferedInputStream(follower.getInputStream()));
      while (true) {
        int size = in.readInt();
        byte[] frame = new byte[Integer.BYTES + size];
        in.readFully(frame, Integer.BYTES, size);
        if (isSlow(ByteBuffer.wrap(frame).putInt(size))) {
          Thread.sleep(DELAY_MS);
        }
        leader.getOutputStream().write(frame);
      }
    }
  }

  private boolean isSlow(ByteBuffer request) {
    RequestHeader header = RequestHeader.parse(request);
    return header.apiKey() == ApiKeys.FETCH
        && FetchRequest.parse(new ByteBufferAccessor(request), header.apiVersion()).replicaId()
            == slowFollower;
  }

  @Override
  public void close() throws IOException {
    for (ServerSocket server : servers) {
      server.close();
    }
  }
}
