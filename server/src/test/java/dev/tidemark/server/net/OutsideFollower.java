package dev.tidemark.server.net;

import dev.tidemark.config.ReplicationConfig;
import dev.tidemark.env.Directory;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.ForeignBroker;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.replica.Checkpoints;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.ReplicaRepairs;
import dev.tidemark.replica.fetch.QuotaWindow;
import dev.tidemark.replica.fetch.ReplicaFetcherConfig;
import dev.tidemark.replica.fetch.ReplicaSessionConfig;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.replica.isr.LagRule;
import dev.tidemark.replication.Replication;
import dev.tidemark.replication.SharedThrottles;
import dev.tidemark.server.BackgroundPool;
import dev.tidemark.server.SecureRandomness;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.shard.ShardPlacement.Share;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Tidemark's follower and fetcher for one partition of a foreign broker. Its replica id is -1, so
 * it fetches as a consumer does and gets only committed records.
 */
public final class OutsideFollower implements AutoCloseable {
  private static final int OUTSIDER = -1;
  private static final String LISTENER = "PLAINTEXT";
  private static final long POLL_INTERVAL_MS = 20;
  private static final int TIMEOUT_SECONDS = 60;

  private final CompletableFuture<Void> failure = new CompletableFuture<>();
  private final BackgroundPool pool = new BackgroundPool(2);
  private final NettyShard shard =
      new NettyShard(
          "shard-0",
          NettyIo.choose(),
          pool,
          new SecureRandomness(),
          (name, cause) -> failure.completeExceptionally(cause));
  private final ShardNetwork network = new ShardNetwork(shard, NetworkConfig.defaults());
  private final NettyDialer dialer = new NettyDialer(network);
  private final MetadataView view = new MetadataView();
  private final Replication replication;
  private final HostedReplica replica;
  private final PartitionLog log;

  /**
   * Opens a log in an empty directory.
   *
   * @param fetchBytes the byte limit of each fetch
   */
  public OutsideFollower(Path folder, LogId id, int fetchBytes) throws Exception {
    Directory directory = new FileDirectory(folder);
    log =
        PartitionLog.open(
            id, directory, LogConfig.defaults(), LogOpenOptions.unknown(), shard.clock());
    replication =
        new Replication(
            OUTSIDER,
            shard,
            Share.ALL,
            view,
            dialer,
            (api, request, timeoutMs, answer) -> {
              throw new IllegalStateException("a follower asks no controller: " + api);
            },
            () -> -1,
            new ReplicationConfig(
                LISTENER,
                new ReplicaFetcherConfig(100, 1, fetchBytes, fetchBytes, 50, 10_000, 1),
                ReplicaSessionConfig.defaults(),
                QuotaWindow.defaults(),
                LagRule.defaults(),
                5_000,
                1 << 20,
                0,
                0,
                false),
            new SharedThrottles(QuotaWindow.defaults(), Map.of()),
            ReplicaRepairs.NONE);
    replica =
        new HostedReplica(
            log,
            0,
            replication.context(shard.background(), Checkpoints.NONE),
            replication.followers());
  }

  /** Follows broker {@code leader}, which leads in {@code epoch} and listens on this port. */
  public void follow(int leader, int port, int epoch) throws Exception {
    var _ =
        onShard(() -> {
          ForeignBroker.publish(view, leader, LISTENER, port);
          List<Integer> itself = List.of(leader);
          return replica.apply(new CommittedPartition(leader, epoch, epoch, itself, itself), 1);
        });
  }

  /** Appends a batch that the leader does not have, as a former leader may have sent. */
  public void appendOwn(ByteBuffer batch) throws Exception {
    var _ = onShard(() -> log.appendReplicated(batch));
  }

  public long endOffset() throws Exception {
    return onShard(log::logEndOffset);
  }

  /** Waits until the log ends at this offset and is fully committed. */
  public void awaitEnd(long endOffset) throws Exception {
    CompletableFuture<Void> reached = new CompletableFuture<>();
    shard.execute(() -> pollEnd(endOffset, reached));
    try {
      CompletableFuture.anyOf(reached, failure).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      throw new AssertionError("it ends at " + endOffset() + ", not at " + endOffset, e);
    }
  }

  private void pollEnd(long endOffset, CompletableFuture<Void> reached) {
    if (log.logEndOffset() == endOffset && replica.highWatermark() == endOffset) {
      reached.complete(null);
    } else {
      shard.timers().schedule(POLL_INTERVAL_MS, () -> pollEnd(endOffset, reached));
    }
  }

  private <T> T onShard(Callable<T> action)
      throws InterruptedException, ExecutionException, TimeoutException {
    CompletableFuture<T> done = new CompletableFuture<>();
    shard.execute(() -> {
      try {
        done.complete(action.call());
      } catch (Exception e) {
        done.completeExceptionally(e);
      }
    });
    return done.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /** Closes the log cleanly and keeps its files. */
  @Override
  public void close() throws IOException {
    try {
      stop();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException(e);
    }
  }

  private void stop() throws InterruptedException, ExecutionException, TimeoutException {
    try {
      boolean _ =
          onShard(() -> {
            replication.stop();
            replica.stop();
            log.syncs().flushAndWait();
            log.close(true);
            return true;
          });
    } finally {
      dialer.close();
      network.close();
      pool.stop();
      shard.stop();
    }
  }
}
