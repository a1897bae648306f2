package dev.tidemark.testkit.engine;

import dev.tidemark.compare.CompareField;
import dev.tidemark.env.Connection;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.env.Shard;
import dev.tidemark.testkit.spi.LinkState;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The connections from one shard of a node to other nodes, over which frames are kept back both
 * ways. While followers on this node are held, only what leaders answer waits: what the controller
 * answers passes, so the broker stays in the cluster. Used on that shard.
 */
final class OutgoingLinks {
  private final Shard shard;
  private final Set<Integer> controllerPorts;
  private final HeldPartitions partitions = new HeldPartitions();
  private final WithheldNews news = new WithheldNews();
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

  WithheldNews news() {
    return news;
  }

  /** Calls others with {@code dialer}. */
  Dialer over(Dialer dialer) {
    return (host, port, timeoutMs, attempt) -> {
      Call call = new Call(port, attempt);
      dialer.connect(host, port, timeoutMs, call);
      shard.timers().schedule(timeoutMs, call::giveUp);
    };
  }

  void holdLeaders(boolean holds) {
    holdsLeaders = holds;
    List.copyOf(links).forEach(Link::adapt);
  }

  /** Lets one answer of each leader through while they are held; false when none waits. */
  boolean step() {
    boolean any = false;
    for (Link link : List.copyOf(links)) {
      if (holdsLeaders && !controllerPorts.contains(link.port)) {
        any |= link.back.step();
      }
    }
    return any;
  }

  /** How well the nodes at these ports are heard, and hear this one. */
  void set(Set<Integer> ports, LinkState state) {
    ports.forEach(port -> states.put(port, state));
    for (Link link : List.copyOf(links)) {
      if (ports.contains(link.port)) {
        link.adapt();
      }
    }
  }

  private LinkState state(int port) {
    return states.getOrDefault(port, LinkState.SOUND);
  }

  /** A broker has ended: what it had sent and nobody heard is lost with it. */
  void dropFrom(int port) {
    for (Link link : List.copyOf(links)) {
      if (link.port == port) {
        link.close();
      }
    }
  }

  /** An attempt to connect; over a link that is cut it hears nothing until its time is over. */
  private final class Call implements Dialer.Attempt {
    private final int port;
    private final Dialer.Attempt attempt;
    private boolean over;

    Call(int port, Dialer.Attempt attempt) {
      this.port = port;
      this.attempt = attempt;
    }

    @Override
    public Connection.Listener onConnected(Connection connection) {
      LinkState state = state(port);
      if (!state.cut() && !state.refuses()) {
        over = true;
        Link link = new Link(port, connection);
        links.add(link);
        link.listener(attempt.onConnected(link));
        link.adapt();
        return link;
      }
      connection.close();
      if (state.refuses()) {
        onRefused();
      }
      return Connection.Listener.DEAF;
    }

    @Override
    public void onRefused() {
      if (!over && !state(port).cut()) {
        over = true;
        attempt.onRefused();
      }
    }

    @Override
    public void onUnreachable(String why) {
      if (!over) {
        over = true;
        attempt.onUnreachable(why);
      }
    }

    void giveUp() {
      onUnreachable("no answer in time");
    }
  }

  /** A connection to another node. */
  private final class Link extends PassedConnection {
    private final int port;
    private final Lane there = new Lane(shard);
    private final Lane back = new Lane(shard);
    private final HeldPartitions.Session session = partitions.newSession();
    private final WithheldNews.Session withheld = news.newSession();
    private final HeldReadPoints readPoints = new HeldReadPoints(partitions::isHeld);

    /** This node uses it as a leader, so holding its followers must not hold it. */
    private boolean isComparing;

    Link(int port, Connection connection) {
      super(connection);
      this.port = port;
    }

    void adapt() {
      LinkState state = state(port);
      if (state.refuses()) {
        close();
        return;
      }
      boolean held = holdsLeaders && !controllerPorts.contains(port) && !isComparing;
      there.set(state, false);
      back.set(state, held);
    }

    @Override
    public void send(OutboundFrame frame) {
      if (!isComparing && Frames.clientId(frame).endsWith(CompareField.CLIENT_ID_SUFFIX)) {
        isComparing = true;
        adapt();
      }
      readPoints.onRequest(frame);
      OutboundFrame sent = withheld.onRequest(session.onRequest(frame));
      there.pass(sent.length(), () -> connection.send(sent), sent::release);
    }

    @Override
    public void onFrame(Connection from, InboundFrame frame) {
      back.pass(
          frame.buffer().remaining(),
          () -> deliver(session.onAnswer(withheld.onAnswer(readPoints.onResponse(frame)))),
          frame::release);
    }

    @Override
    public void onClosed(Connection from) {
      links.remove(this);
      there.drop();
      back.drop();
      super.onClosed(from);
    }
  }
}
