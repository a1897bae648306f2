package dev.tidemark.virtual;

import dev.tidemark.env.Connection;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Timers;
import org.jspecify.annotations.Nullable;

/** Opens one shard's connections to other hosts of a {@link VirtualNetwork}. */
public final class VirtualDialer implements Dialer {
  private final SimShard shard;
  private final VirtualNetwork network;

  public VirtualDialer(SimShard shard) {
    this.shard = shard;
    this.network = shard.node().network();
  }

  @Override
  public void connect(String host, int port, long timeoutMs, Attempt attempt) {
    PendingAttempt pending = new PendingAttempt(host + ":" + port, attempt);
    pending.timer = shard.timers().schedule(timeoutMs, () -> pending.onTimedOut(timeoutMs));
    network.connect(shard, host, port, pending);
  }

  /** A connection attempt that completes once: with the network's result, or with a timeout. */
  private static final class PendingAttempt implements VirtualNetwork.Attempt {
    private final String address;
    private @Nullable Attempt attempt;
    private Timers.@Nullable Timer timer;

    PendingAttempt(String address, Attempt attempt) {
      this.address = address;
      this.attempt = attempt;
    }

    private @Nullable Attempt end() {
      Attempt ended = attempt;
      attempt = null;
      if (timer != null) {
        timer.cancel();
      }
      return ended;
    }

    @Override
    public Connection.Listener onConnected(Connection connection) {
      Attempt ended = end();
      if (ended == null) {
        connection.close();
        return Connection.Listener.DISCARDING; // the attempt has timed out
      }
      return ended.onConnected(connection);
    }

    @Override
    public void onRefused() {
      Attempt ended = end();
      if (ended != null) {
        ended.onRefused();
      }
    }

    void onTimedOut(long timeoutMs) {
      Attempt ended = end();
      if (ended != null) {
        ended.onUnreachable(address + " did not respond within " + timeoutMs + " ms");
      }
    }
  }
}
