package dev.tidemark.process;

import dev.tidemark.api.cluster.AdvertisedFeatures;
import dev.tidemark.api.cluster.ApiVersionsHandler;
import dev.tidemark.api.controller.QuorumHandler;
import dev.tidemark.env.Connection;
import dev.tidemark.env.Reply;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.ClientConnection;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.quorum.Leadership;
import dev.tidemark.quorum.ListedControllers;
import dev.tidemark.quorum.MetadataBatch;
import dev.tidemark.quorum.MetadataLog;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumNodeConfig;
import dev.tidemark.quorum.QuorumTimeouts;
import dev.tidemark.quorum.RaftMetadataLog;
import dev.tidemark.quorum.SnapshotConfig;
import dev.tidemark.server.BackgroundPool;
import dev.tidemark.server.SecureRandomness;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.net.ClientListeners;
import dev.tidemark.server.net.NettyDialer;
import dev.tidemark.server.net.NettyIo;
import dev.tidemark.server.net.NettyListener;
import dev.tidemark.server.net.NettyShard;
import dev.tidemark.server.net.NetworkConfig;
import dev.tidemark.server.net.ShardNetwork;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/** A voter with a real thread, sockets and files, which reports its listener's events. */
final class QuorumVoterProcess implements MetadataLog.Listener {
  static final String LISTENER = "CONTROLLER";

  private final int id;
  private final Path folder;
  private final BlockingQueue<String> heard;
  private final BackgroundPool pool = new BackgroundPool(2);
  private final NettyShard shard;
  private final ShardNetwork inbound;
  private final ShardNetwork outbound;
  private final NettyDialer dialer;
  private final NettyListener listener;
  private final int port;
  private @Nullable RaftMetadataLog log;

  /**
   * Creates a voter that listens but has not joined the quorum yet.
   *
   * @param port 0 for any
   */
  QuorumVoterProcess(int id, Path folder, int port, BlockingQueue<String> heard)
      throws IOException, InterruptedException {
    this.id = id;
    this.folder = folder;
    this.heard = heard;
    shard =
        new NettyShard(
            "control-" + id,
            NettyIo.choose(),
            pool,
            new SecureRandomness(),
            (name, failure) -> heard.add(name + " failed: " + failure));
    inbound = new ShardNetwork(shard, NetworkConfig.defaults());
    outbound = new ShardNetwork(shard, NetworkConfig.defaults());
    dialer = new NettyDialer(outbound);
    listener = ClientListeners.create(inbound, LISTENER, this::accept);
    this.port =
        listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)).getPort();
  }

  int port() {
    return port;
  }

  static Uuid directoryId(int id) {
    return new Uuid(7, id);
  }

  FileDirectory dir() {
    return new FileDirectory(folder);
  }

  void start(List<QuorumAddress> all) throws Exception {
    QuorumNodeConfig settings =
        new QuorumNodeConfig(
            id,
            directoryId(id),
            "cluster",
            LISTENER,
            new QuorumAddress("127.0.0.1", port),
            all,
            true,
            new QuorumTimeouts(1000, 1000, 2000, 2000, 20, 500), // for slow machines
            SnapshotConfig.DEFAULTS,
            List.of(),
            Map.of(),
            new ListedControllers(List.of(), List.of()));
    onShard(() -> {
      RaftMetadataLog started = new RaftMetadataLog(dir(), settings, shard, dialer);
      log = started;
      started.start(this);
    });
    listener.accept();
  }

  private interface Event {
    void run() throws Exception;
  }

  private void onShard(Event event) throws Exception {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    shard.execute(() -> {
      try {
        event.run();
        done.complete(true);
      } catch (Throwable e) {
        done.completeExceptionally(e);
      }
    });
    done.get(20, TimeUnit.SECONDS);
  }

  void append(String topic) throws Exception {
    onShard(() ->
        log.append(
            List.of(
                new ApiMessageAndVersion(
                    new TopicRecord().setName(topic).setTopicId(new Uuid(0, topic.hashCode())),
                    (short) 0)),
            Reply.of(
                lastOffset -> heard.add("committed " + topic),
                cause -> heard.add("not committed " + topic + ": " + cause))));
  }

  @Override
  public void onCommit(MetadataBatch batch) {
    batch
        .records()
        .forEach(record -> heard.add(id + " hears " + ((TopicRecord) record.message()).name()));
  }

  @Override
  public void onLeaderChange(Leadership leadership) {
    if (leadership.isActive()) {
      heard.add(id + " is active");
    }
  }

  void stop() throws Exception {
    onShard(() -> log.close());
    listener.close();
    dialer.close();
    inbound.close();
    outbound.close();
    shard.stop();
    pool.stop();
  }

  private Connection.Listener accept(Connection connection) {
    HandlerRegistry registry = new HandlerRegistry(null);
    registry.add(
        ApiKeys.API_VERSIONS,
        AccessRule.OPEN,
        new ApiVersionsHandler(
            registry,
            new AdvertisedFeatures(() -> MetadataImage.EMPTY)::newResponse,
            "cluster",
            id));
    RaftMetadataLog.handled()
        .forEach(api -> registry.add(api, AccessRule.OPEN, new QuorumHandler(log)));
    RequestMetrics metrics = new RequestMetrics(shard.clock());
    ClientErrorLogLimiter errors = new ClientErrorLogLimiter(shard.clock(), shard.timers());
    return new ClientConnection(connection, shard, registry, metrics, errors, null, null);
  }
}
