package dev.tidemark.server.node;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ConfigDefinition;
import dev.tidemark.config.HostPort;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.env.Shard;
import dev.tidemark.node.Broker;
import dev.tidemark.server.call.NodeCallers;
import dev.tidemark.server.dashboard.DashboardRoutes;
import dev.tidemark.server.dashboard.DevControls;
import dev.tidemark.server.diagnosis.FindingsRoutes;
import dev.tidemark.server.http.HttpAddresses;
import dev.tidemark.server.http.HttpEndpoint;
import dev.tidemark.server.http.HttpSecurity;
import dev.tidemark.server.http.Https;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.PublicUrl;
import dev.tidemark.server.http.Route;
import dev.tidemark.server.http.Router;
import dev.tidemark.server.net.BindFailedException;
import dev.tidemark.server.net.NettyShard;
import dev.tidemark.server.records.RecordRoutes;
import dev.tidemark.server.records.RecordSchemas;
import dev.tidemark.server.registry.LazyRegistry;
import dev.tidemark.server.registry.RegistryRoutes;
import dev.tidemark.server.sasl.HttpAuthenticator;
import dev.tidemark.server.tls.ListenerTls;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wires a node's HTTP listener and its schema registry's. They have their own event loop, so that
 * they respond even if the shards hang.
 */
final class NodeHttp {
  private static final Logger LOG = LoggerFactory.getLogger(NodeHttp.class);
  private static final int FORWARD_THREADS_PER_LEADER = 16;
  private static final int WORKER_IDLE_SECONDS = 60;
  private static final int STOP_TIMEOUT_SECONDS = 5;
  private static final int SNAPSHOT_THREADS = 12;
  private static final int PAGE_THREADS = 3;
  private static final int SCHEMA_READER_THREADS = 4;
  private static final int SCHEMA_PARSER_THREADS = 3;

  private final NettyShard loop;
  private final ProcessProbe probe;
  private final LocalBroker local;
  private final LocalBroker authorizing;
  private final HttpSecurity security;
  private final LazyRegistry registry;
  private final List<ExecutorService> workers = new CopyOnWriteArrayList<>();
  private final NodeMonitoring monitoring;
  private int port;
  private int schemasPort;
  private volatile @Nullable DevControls controls;

  NodeHttp(
      BrokerConfig config,
      NodeCallers callers,
      HttpAuthenticator credentials,
      NettyShard loop,
      Shard data,
      Shard control,
      ProcessProbe probe,
      NodeMonitoring monitoring) {
    this.loop = loop;
    this.probe = probe;
    this.monitoring = monitoring;
    this.local = new LocalBroker(config, callers, data, loop.loop());
    this.authorizing =
        new LocalBroker(config, callers, config.cluster().isBroker() ? data : control, loop.loop());
    this.security =
        new HttpSecurity(
            config, credentials, loop, AuthorizerConfigs.isEnabled(config) ? authorizing : null);
    this.registry = new LazyRegistry(local, () -> workers("schemas-refresh", 1));
  }

  private static InetSocketAddress addressOf(HostPort configured) {
    return configured.host().isEmpty()
        ? new InetSocketAddress(configured.port())
        : new InetSocketAddress(configured.host(), configured.port());
  }

  void bind(@Nullable ListenerTls tls) throws IOException, InterruptedException {
    port =
        bind(
            SupportedConfigs.TIDEMARK_HTTP_LISTENER,
            local.config().httpListener(),
            this::router,
            tls);
    schemasPort =
        bind(
            SupportedConfigs.TIDEMARK_SCHEMAS_LISTENER,
            local.config().schemasListener(),
            this::registryRouter,
            tls);
  }

  /** Returns the port, or 0 if the listener is not configured. */
  private int bind(
      ConfigDefinition<HostPort> key,
      Optional<HostPort> configured,
      Function<InetSocketAddress, Router> router,
      @Nullable ListenerTls tls)
      throws IOException, InterruptedException {
    if (configured.isEmpty()) {
      return 0;
    }
    InetSocketAddress address = addressOf(configured.get());
    ServerBootstrap bootstrap =
        new ServerBootstrap()
            .group(loop.loop())
            .channelFactory(() -> loop.io().newServerChannel(address))
            .childOption(ChannelOption.ALLOCATOR, loop.frames());
    ChannelFuture bound =
        new HttpEndpoint(
                () -> router.apply(address), tls == null ? channel -> {} : new Https(tls, loop))
            .bind(bootstrap, address)
            .await();
    if (!bound.isSuccess()) {
      throw new BindFailedException(key.name(), address, bound.cause());
    }
    if (security.requiresAuthentication()
        && tls == null
        && !address.getAddress().isLoopbackAddress()) {
      LOG.warn(
          "HTTP credentials and records cross the network unencrypted; set tidemark.http.ssl.enable=true.");
    }
    return ((InetSocketAddress) bound.channel().localAddress()).getPort();
  }

  private Router registryRouter(InetSocketAddress address) {
    var routes =
        new RegistryRoutes(
            registry.get(),
            workers("schemas-lookups", 1),
            workers("schemas-readers", SCHEMA_READER_THREADS),
            workers("schemas-parsers", SCHEMA_PARSER_THREADS));
    return new Router(List.of(routes.route()), address, security, null, RegistryRoutes::replyTo);
  }

  private Router router(InetSocketAddress address) {
    return new Router(
        routes(), address, security, PublicUrl.of(local.config(), workers("http-relay", 1)));
  }

  List<Route> routes() {
    RecordSchemas schemas =
        new RecordSchemas(registry, workers("http-schemas", SCHEMA_PARSER_THREADS));
    List<Route> routes =
        new ArrayList<>(
            new RecordRoutes(
                    local,
                    workers("http-records", 1),
                    schemas,
                    leaderId -> workers("http-forward-" + leaderId, FORWARD_THREADS_PER_LEADER))
                .routes());
    routes.addAll(
        new MonitoringRoutes(
                probe,
                monitoring,
                workers("http-metrics", 1),
                local.config().get(SupportedConfigs.TIDEMARK_HTTP_PUBLIC_METRICS))
            .routes());
    routes.addAll(
        new DashboardRoutes(
                local,
                schemas,
                workers("http-dashboard", 1),
                workers("http-pages", PAGE_THREADS),
                workers("http-changes", 1),
                workers("http-snapshots", SNAPSHOT_THREADS),
                () -> Optional.ofNullable(controls))
            .routes());
    routes.addAll(new FindingsRoutes(local, workers("http-findings", 2)).routes());
    return routes;
  }

  /**
   * Creates a worker pool whose threads start with their first task and end when idle. Its queue
   * needs no limit, since the number of connections is limited.
   */
  private Executor workers(String name, int threads) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            WORKER_IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            new DefaultThreadFactory(name, true));
    pool.allowCoreThreadTimeOut(true);
    workers.add(pool);
    return pool;
  }

  void enable(DevControls dev) {
    controls = dev;
  }

  int port() {
    return port;
  }

  int schemasPort() {
    return schemasPort;
  }

  /**
   * The endpoint that other brokers redirect to, if this listener serves records.
   *
   * @param brokerHost advertised in place of a wildcard address
   */
  Optional<BrokerIncarnation.Listener> advertised(String brokerHost) {
    if (port == 0) {
      return Optional.empty();
    }
    InetSocketAddress address = addressOf(local.config().httpListener().orElseThrow());
    InetAddress bound = address.getAddress();
    if (!bound.isLoopbackAddress() && !security.requiresAuthentication()) {
      return Optional.empty();
    }
    // A broker that forwards a request checks this host against the certificate.
    boolean needsName =
        local.config().usesHttps()
            && !local.config().get(SupportedConfigs.TIDEMARK_HTTP_PUBLIC_URL).isEmpty();
    String host =
        bound.isLoopbackAddress() && !needsName
            ? bound.getHostAddress()
            : bound.isAnyLocalAddress() ? brokerHost : address.getHostString();
    return Optional.of(HttpAddresses.endpoint(host, port, local.config().usesHttps()));
  }

  void onServing(Broker broker) {
    authorizing.set(broker);
    local.set(local.config().cluster().isBroker() ? broker : null);
  }

  /** Rejects further requests for records; health checks continue. */
  void closeClients() {
    local.set(null);
  }

  void close() throws InterruptedException {
    loop.stop();
    workers.forEach(ExecutorService::shutdownNow);
    registry.close();
    for (ExecutorService pool : workers) {
      boolean _ = pool.awaitTermination(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
  }
}
