package dev.tidemark.testkit.engine;

import dev.tidemark.env.Connection;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.env.Shard;
import dev.tidemark.repair.compare.CompareField;
import dev.tidemark.testkit.spi.LinkState;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The connections from one shard to other nodes, on which frames can be held or delayed in both
 * directions. Holding this node's followers blocks only responses from leaders. Controller
 * responses pass, so the broker stays unfenced. Used only on the shard that owns the connections.
 */
final class OutgoingLinks {
  private final Shard shard;
  private final Set<Integer> controllerPorts;
  private final HeldPartitions partitions = new HeldPartitions();
  private final RequestFilter requestFilter = new RequestFilter();
  private final Set<Link> links = new LinkedHashSet<>();
  private final Map<Integer, LinkState> states = new HashMap<>();
  private boolean holdsLeaders;

  OutgoingLinks(Shard shard, Set<Integer> controllerPorts) {
    this.shard = shard;
    this.controllerPorts = controllerPorts;
  }

  Shard shard() {
    return shard;
  }

  HeldPartitions partitions() {
    return partitions;
  }

  RequestFilter requestFilter() {
    return requestFilter;
  }

  /** Wraps a dialer, so that its connections are intercepted. */
  Dialer wrap(Dialer dialer) {
    return (host, port, timeoutMs, attempt) -> {
      ConnectAttempt call = new ConnectAttempt(port, attempt);
      dialer.connect(host, port, timeoutMs, call);
      shard.timers().schedule(timeoutMs, call::onTimeout);
    };
  }

  void holdLeaders(boolean holds) {
    holdsLeaders = holds;
    List.copyOf(links).forEach(Link::applyState);
  }

  /** Delivers one held response from each leader. Returns false if none is waiting. */
  boolean step() {
    boolean any = false;
    for (Link link : List.copyOf(links)) {
      if (holdsLeaders && !controllerPorts.contains(link.port)) {
        any |= link.inbound.step();
      }
    }
    return any;
  }

  /** Sets the state of the links to these ports. */
  void set(Set<Integer> ports, LinkState state) {
    ports.forEach(port -> states.put(port, state));
    for (Link link : List.copyOf(links)) {
      if (ports.contains(link.port)) {
        link.applyState();
      }
    }
  }

  private LinkState state(int port) {
    return states.getOrDefault(port, LinkState.SOUND);
  }

  /** Closes the connections to a killed broker, which drops its undelivered responses. */
  void dropFrom(int port) {
    for (Link link : List.copyOf(links)) {
      if (link.port == port) {
        link.close();
      }
    }
  }

  /** A connection attempt. Over a cut link, it gets no result until it times out. */
  private final class ConnectAttempt implements Dialer.Attempt {
    private final int port;
    private final Dialer.Attempt attempt;
    private boolean done;

    ConnectAttempt(int port, Dialer.Attempt attempt) {
      this.port = port;
      this.attempt = attempt;
    }

    @Override
    public Connection.Listener onConnected(Connection connection) {
      LinkState state = state(port);
      if (!state.cut() && !state.refuses()) {
        done = true;
        Link link = new Link(port, connection);
        links.add(link);
        link.listener(attempt.onConnected(link));
        link.applyState();
        return link;
      }
      connection.close();
      if (state.refuses()) {
        onRefused();
      }
      return Connection.Listener.DISCARDING;
    }

    @Override
    public void onRefused() {
      if (!done && !state(port).cut()) {
        done = true;
        attempt.onRefused();
      }
    }

    @Override
    public void onUnreachable(String reason) {
      if (!done) {
        done = true;
        attempt.onUnreachable(reason);
      }
    }

    void onTimeout() {
      onUnreachable("connection timed out");
    }
  }

  /** A connection to another node. */
  private final class Link extends ForwardingConnection {
    private final int port;
    private final Lane outbound = new Lane(shard);
    private final Lane inbound = new Lane(shard);
    private final HeldPartitions.Session session = partitions.newSession();
    private final RequestFilter.Session filterSession = requestFilter.newSession();
    private final HeldReadPoints readPoints = new HeldReadPoints(partitions::isHeld);

    /**
     * Whether this connection is used to compare replicas. Such a connection is exempt from a
     * follower hold.
     */
    private boolean isComparing;

    Link(int port, Connection connection) {
      super(connection);
      this.port = port;
    }

    void applyState() {
      LinkState state = state(port);
      if (state.refuses()) {
        close();
        return;
      }
      boolean held = holdsLeaders && !controllerPorts.contains(port) && !isComparing;
      outbound.set(state, false);
      inbound.set(state, held);
    }

    @Override
    public void send(OutboundFrame frame) {
      if (!isComparing && Frames.clientId(frame).endsWith(CompareField.CLIENT_ID_SUFFIX)) {
        isComparing = true;
        applyState();
      }
      readPoints.onRequest(frame);
      OutboundFrame sent = filterSession.onRequest(session.onRequest(frame));
      outbound.pass(sent.length(), () -> connection.send(sent), sent::release);
    }

    @Override
    public void onFrame(Connection from, InboundFrame frame) {
      inbound.pass(
          frame.buffer().remaining(),
          () -> deliver(session.onResponse(filterSession.onResponse(readPoints.onResponse(frame)))),
          frame::release);
    }

    @Override
    public void onClosed(Connection from) {
      links.remove(this);
      outbound.drop();
      inbound.drop();
      super.onClosed(from);
    }
  }
}
