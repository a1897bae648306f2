package dev.tidemark.virtual;

import dev.tidemark.env.Connection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/**
 * Connections between hosts, as TCP gives them: each direction keeps its order, and a cut link
 * loses nothing but holds it back until it is healed or the connection ends. Delays are drawn.
 */
public final class VirtualNetwork {
  /** The mean of a frame's way, in microseconds; the draws are exponential. */
  private static final double MEAN_DELAY_US = 150;

  private static final long LEAST_DELAY_NS = 20_000;
  private static final long NS_PER_MS = 1_000_000;

  /** The listener name of ends that were dialed. */
  static final String DIALED = "client";

  private static final double NS_PER_US = 1_000;
  private static final double TWO_TO_THE_53 = 0x1.0p53;

  private final Scheduler scheduler;
  private final SeededRandomness randomness;
  private final Map<String, ListeningSocket> listening = new HashMap<>();
  private final Map<String, List<Runnable>> bound = new LinkedHashMap<>();
  private final Set<VirtualConnection> connections = new LinkedHashSet<>();
  private final Map<String, List<Held>> held = new LinkedHashMap<>();
  private final Set<String> cuts = new LinkedHashSet<>();
  private final Set<String> servers = new LinkedHashSet<>();

  private final Set<String> refusing = new LinkedHashSet<>();
  private final Map<String, Long> slow = new HashMap<>();
  private final Map<String, Long> distances = new HashMap<>();
  private final Map<String, Map<String, String>> linkNames = new HashMap<>();
  private final Set<String> stepped = new LinkedHashSet<>();
  private final Set<String> switchedOff = new LinkedHashSet<>();
  private final Map<String, String> certificates = new HashMap<>();
  private int opened;
  private Departure delivered = new Departure(0, false);
  private Consumer<SentFrame> taps = frame -> {};
  private Predicate<SentFrame> withheld = frame -> false;
  private final HeldFrames heldFrames = new HeldFrames();

  /** What a cut link holds back: a frame, or that a connection begins, ends or has sent. */
  private record Held(boolean isFrame, boolean ignoresSteps, Runnable arrival) {
    Held(boolean isFrame, Runnable arrival) {
      this(isFrame, false, arrival);
    }
  }

  private record ListeningSocket(
      List<SimShard> shards,
      String name,
      String protocol,
      IntFunction<Connection.Acceptor> acceptors) {}

  public VirtualNetwork(Scheduler scheduler, long seed) {
    this.scheduler = scheduler;
    this.randomness = new SeededRandomness(seed).fork("network");
  }

  public Scheduler scheduler() {
    return scheduler;
  }

  /** What becomes of an attempt to connect, on the shard that made it. */
  public interface Attempt {
    Connection.Listener onConnected(Connection connection);

    /** No process listens there. */
    void onRefused();
  }

  /** A process takes a port of its host: who connects waits until it listens there. */
  public void bind(SimShard shard, int port) {
    bound.put(address(shard.node().host(), port), new ArrayList<>());
  }

  /** From now on a process listens at a port of its host. */
  public void listen(SimShard shard, int port, String listenerName, Connection.Acceptor acceptor) {
    listen(shard, port, listenerName, "PLAINTEXT", acceptor);
  }

  /** The same with one of Kafka's security protocols. */
  public void listen(
      SimShard shard,
      int port,
      String listenerName,
      String securityProtocol,
      Connection.Acceptor acceptor) {
    listen(
        port, new ListeningSocket(List.of(shard), listenerName, securityProtocol, i -> acceptor));
  }

  /** Each connection goes to one of the shards, drawn, and to the acceptor of that index. */
  public void listen(
      List<SimShard> shards,
      int port,
      String listenerName,
      IntFunction<Connection.Acceptor> acceptors) {
    listen(port, new ListeningSocket(shards, listenerName, "PLAINTEXT", acceptors));
  }

  private void listen(int port, ListeningSocket socket) {
    String address = address(socket.shards.get(0).node().host(), port);
    listening.put(address, socket);
    servers.add(socket.shards.get(0).node().host());
    unbind(address);
  }

  /** From now on a host presents a client certificate with this name to TLS listeners. */
  public void certify(String host, String principal) {
    certificates.put(host, principal);
  }

  /** Those who wait there are answered now. */
  private void unbind(String address) {
    List<Runnable> waiting = bound.remove(address);
    if (waiting != null) {
      waiting.forEach(Runnable::run);
    }
  }

  /**
   * Connects to a port of a host. Nothing comes of it while the link is cut, nor ever if the host
   * is without power.
   */
  public void connect(SimShard from, String host, int port, Attempt attempt) {
    String source = from.node().host();
    carryHandshake(source, host, () -> accept(from, host, port, attempt));
  }

  private void accept(SimShard from, String host, int port, Attempt attempt) {
    if (switchedOff.contains(host)) {
      return;
    }
    List<Runnable> waiting = bound.get(address(host, port));
    if (waiting != null) {
      waiting.add(() -> accept(from, host, port, attempt));
      return;
    }
    String source = from.node().host();
    ListeningSocket socket = listening.get(address(host, port));
    if (socket == null
        || !socket.shards.get(0).isAlive()
        || refusing.contains(link(source, host))) {
      carry(host, source, () -> from.after(0, "refused", attempt::onRefused));
      return;
    }
    int number = opened++;
    int index = socket.shards.size() == 1 ? 0 : randomness.nextInt(socket.shards.size());
    SimShard shard = socket.shards.get(index);
    VirtualConnection near = new VirtualConnection(this, from, DIALED, number, host);
    VirtualConnection far = new VirtualConnection(this, shard, socket.name, number, source);
    far.secure(socket.protocol, Optional.ofNullable(certificates.get(source)));
    near.pairWith(far);
    far.pairWith(near);
    connections.add(near);
    connections.add(far);
    shard.after(0, "accept", () -> far.open(socket.acceptors.apply(index)::onConnected));
    carryHandshake(
        host, source, () -> from.after(0, "connected", () -> near.open(attempt::onConnected)));
  }

  /** A new connection does not wait for the frames of others. */
  private void carryHandshake(String from, String to, Runnable arrival) {
    long unused = carry(from, to, 0, new Held(false, true, arrival));
  }

  private static String address(String host, int port) {
    return host + ":" + port;
  }

  /** Does {@code arrival} after a drawn delay, or once the link is whole again. */
  void carry(String from, String to, Runnable arrival) {
    long unused = carry(from, to, 0, new Held(false, arrival));
  }

  /**
   * The same, not before a moment.
   *
   * @return when it arrives if nothing holds it back
   */
  long carryNotBefore(String from, String to, long earliestNs, Runnable arrival) {
    return carry(from, to, earliestNs, new Held(false, arrival));
  }

  /** The same for a frame, which a stepped link holds back. */
  long carryFrame(String from, String to, long earliestNs, boolean ignoresSteps, Runnable arrival) {
    return carry(from, to, earliestNs, new Held(!ignoresSteps, ignoresSteps, arrival));
  }

  private long carry(String from, String to, long earliestNs, Held what) {
    double uniform = (randomness.nextLong() >>> 11) / TWO_TO_THE_53;
    long delayNs =
        LEAST_DELAY_NS + (long) (-StrictMath.log(1 - uniform) * MEAN_DELAY_US * NS_PER_US);
    String link = link(from, to);
    if (!slow.isEmpty()) {
      delayNs += slow.getOrDefault(link, 0L);
    }
    if (!distances.isEmpty()) {
      delayNs += distances.getOrDefault(link, 0L);
    }
    long arrivesNs = Math.max(scheduler.nowNs() + delayNs, earliestNs);
    var unused =
        scheduler.after(
            arrivesNs - scheduler.nowNs(),
            link,
            "arrival",
            () -> {
              // What was held back comes first: the link keeps its order.
              boolean overtakes = what.ignoresSteps && stepped.contains(link);
              if (cuts.contains(link)
                  || (held.containsKey(link) && !overtakes)
                  || (what.isFrame && stepped.contains(link))) {
                held.computeIfAbsent(link, key -> new ArrayList<>()).add(what);
              } else {
                what.arrival.run();
              }
            });
    return arrivesNs;
  }

  /** One string for each link, whose hash is then known. */
  private String link(String from, String to) {
    return linkNames
        .computeIfAbsent(from, key -> new HashMap<>())
        .computeIfAbsent(to, key -> from + ">" + to);
  }

  /** Nothing gets from one host to another any more, and nothing back. */
  public void cut(String one, String other) {
    cutOneWay(one, other);
    cutOneWay(other, one);
  }

  /** Nothing gets from one host to another any more. */
  public void cutOneWay(String from, String to) {
    cuts.add(link(from, to));
  }

  /** A firewall refuses {@code from}'s connections and resets the open ones at its end only. */
  public void refuse(String from, String to) {
    refusing.add(link(from, to));
    forEachBetween(
        from,
        to,
        end -> {
          if (end.host().equals(from)) {
            end.mute();
            end.onPeerClosed();
          }
        });
  }

  /** All links are whole; what was held back goes on, in its order. */
  public void heal() {
    cuts.clear();
    refusing.clear();
    stepped.clear();
    for (String link : held.keySet()) {
      var unused = scheduler.after(0, link, "held arrivals", () -> release(link));
    }
  }

  /** What one host sends gets to the other again; what was held back goes on, in its order. */
  public void healOneWay(String from, String to) {
    String link = link(from, to);
    cuts.remove(link);
    refusing.remove(link);
    stepped.remove(link);
    var unused = scheduler.after(0, link, "held arrivals", () -> release(link));
  }

  private void release(String link) {
    if (!cuts.contains(link)) {
      List<Held> arrivals = held.remove(link);
      if (arrivals != null) {
        arrivals.forEach(one -> arrive(link, one));
      }
    }
  }

  private void arrive(String link, Held what) {
    var unused = scheduler.after(0, link, "held arrival", what.arrival);
  }

  /** The way from one host to another always takes so much longer, apart from what slows it. */
  public void distance(String from, String to, long ms) {
    distances.put(link(from, to), ms * NS_PER_MS);
  }

  /** A frame is handed to its receiver. */
  void delivering(Departure departure) {
    delivered = departure;
  }

  /** Of the frame that its receiver is looking at. */
  public Departure departure() {
    return delivered;
  }

  public HeldFrames heldFrames() {
    return heldFrames;
  }

  /** From now on {@code tap} sees all frames as they leave. */
  public void tap(Consumer<SentFrame> tap) {
    taps = taps.andThen(tap);
  }

  /** From now on the sender of a frame that matches closes its connection, and sends nothing. */
  public void closeInsteadOfSending(Predicate<SentFrame> frames) {
    withheld = frames;
  }

  boolean withholds(SentFrame frame) {
    return withheld.test(frame);
  }

  void leaving(SentFrame frame) {
    taps.accept(frame);
  }

  /** From now on the way from one host to another takes so much longer; 0 for no longer. */
  public void slow(String from, String to, long ms) {
    if (ms == 0) {
      slow.remove(link(from, to));
    } else {
      slow.put(link(from, to), ms * NS_PER_MS);
    }
  }

  /** The connections that stand between two hosts break, and both ends hear of it. */
  public void resetBetween(String one, String other) {
    forEachBetween(one, other, VirtualConnection::onPeerClosed);
  }

  /**
   * The connections that stand between two hosts carry nothing any more, and nobody is told: as
   * when something on the way has forgotten them. New ones are not concerned.
   */
  public void muteBetween(String one, String other) {
    forEachBetween(one, other, VirtualConnection::mute);
  }

  /** What is sent over the connections that stand between two hosts takes so much longer. */
  public void delayBetween(String one, String other, long ms) {
    forEachBetween(one, other, end -> end.delay(ms * NS_PER_MS));
  }

  /** Who dialed hears that the connections between two hosts ended, before the others do. */
  public void resetDialedBetween(String one, String other) {
    forEachBetween(
        one,
        other,
        end -> {
          if (end.isDialed()) {
            end.onPeerClosed();
          }
        });
  }

  private void forEachBetween(String one, String other, Consumer<VirtualConnection> action) {
    for (VirtualConnection end : List.copyOf(connections)) {
      if ((end.host().equals(one) && end.peerHost().equals(other))
          || (end.host().equals(other) && end.peerHost().equals(one))) {
        action.accept(end);
      }
    }
  }

  /** From now on each frame from one host to another waits for {@link #passFrame}. */
  public void step(String from, String to) {
    stepped.add(link(from, to));
  }

  /** How many frames a link holds back. */
  public long heldFrames(String from, String to) {
    return held.getOrDefault(link(from, to), List.of()).stream().filter(Held::isFrame).count();
  }

  /** Lets the oldest frame arrive that a stepped link holds back, if there is one. */
  public void passFrame(String from, String to) {
    String link = link(from, to);
    List<Held> arrivals = held.getOrDefault(link, new ArrayList<>());
    boolean passed = false;
    while (!arrivals.isEmpty() && !(passed && arrivals.get(0).isFrame)) {
      Held next = arrivals.remove(0);
      passed |= next.isFrame;
      arrive(link, next);
    }
    if (arrivals.isEmpty()) {
      held.remove(link);
    }
  }

  /**
   * What a link holds back never arrives: its sender is gone, with what it would have sent again.
   */
  public void loseHeld(String from, String to) {
    held.remove(link(from, to));
  }

  /** The process on a host has ended: its system closes what it had open. */
  void reset(String host) {
    forget(host, true);
  }

  /** A host is gone without a word: peers learn of it when they hear nothing. */
  void vanish(String host) {
    switchedOff.add(host);
    forget(host, false);
  }

  /** A host has power again: its system answers, though perhaps nobody listens there yet. */
  void appear(String host) {
    if (switchedOff.remove(host)) {
      List.copyOf(connections).forEach(one -> one.onPowerOf(host));
    }
  }

  boolean hasListened(String host) {
    return servers.contains(host);
  }

  boolean isOn(String host) {
    return !switchedOff.contains(host);
  }

  private void forget(String host, boolean tellPeers) {
    listening.keySet().removeIf(address -> address.startsWith(host + ":"));
    List.copyOf(bound.keySet()).stream()
        .filter(address -> address.startsWith(host + ":"))
        .forEach(this::unbind);
    for (VirtualConnection one : List.copyOf(connections)) {
      if (one.host().equals(host)) {
        connections.remove(one);
        one.die(tellPeers);
      }
    }
  }

  void closed(VirtualConnection connection) {
    connections.remove(connection);
  }

  /** Connections' ends that are open. */
  public int openEnds() {
    return connections.size();
  }
}
