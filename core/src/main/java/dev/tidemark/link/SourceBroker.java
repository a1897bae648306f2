package dev.tidemark.link;

import dev.tidemark.config.HostPort;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.protocol.field.PrivateName;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The mirrors of one shard whose partitions one source broker leads, and the requests for them. */
final class SourceBroker {
  private final Shard shard;

  /** In the order of the next Fetch request. */
  private final Set<Mirror> mirrors = new LinkedHashSet<>();

  private final SourceConnection queryConnection;
  private final SourceFetcher fetcher;
  private final SourceQueries queries;
  private boolean isWaking;
  private boolean isClosed;

  SourceBroker(SourceCluster source, HostPort address, Dialer dialer) {
    LinkContext context = source.context();
    String clientId =
        PrivateName.LINK_CLIENT.text() + source.config().name() + "-" + context.nodeId();
    this.shard = context.shard();
    // Separate connections, since a response waits behind a Fetch that waits for records.
    this.queryConnection =
        new SourceConnection(
            source.config(),
            address,
            dialer,
            shard.timers(),
            clientId + PrivateName.READ_POINTS_CLIENT.text());
    this.queries = new SourceQueries(mirrors, queryConnection, this::wake);
    this.fetcher =
        new SourceFetcher(
            source,
            mirrors,
            new SourceConnection(source.config(), address, dialer, shard.timers(), clientId),
            this::wake);
  }

  /** The connection for requests that the source answers at once. */
  SourceConnection queryConnection() {
    return queryConnection;
  }

  void add(Mirror mirror) {
    mirrors.add(mirror);
  }

  void remove(Mirror mirror) {
    mirrors.remove(mirror);
  }

  boolean hasMirrors() {
    return !mirrors.isEmpty();
  }

  /** Sends what the mirrors need, in a later event, so that many changes make one request. */
  void wake() {
    if (!isWaking) {
      shard.execute(this::send);
      isWaking = true;
    }
  }

  private void send() {
    isWaking = false;
    if (!isClosed) {
      queries.maybeSend();
      fetcher.maybeSend();
    }
  }

  void close() {
    isClosed = true;
    List.copyOf(mirrors).forEach(Mirror::reroute);
    queryConnection.close();
    fetcher.close();
  }
}
