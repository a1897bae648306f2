package dev.tidemark.virtual;

import dev.tidemark.env.Connection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A simulated TCP network with random delays. Each direction of a connection keeps its order. A cut
 * link loses nothing, but holds data back until it is healed or the connection ends.
 */
public final class VirtualNetwork {
  /** The mean of a frame's exponentially distributed delay, in microseconds. */
  private static final double MEAN_DELAY_US = 150;

  private static final long MIN_DELAY_NS = 20_000;
  private static final long NS_PER_MS = 1_000_000;

  /** The listener name of a connection's initiating end. */
  static final String DIALED = "client";

  private static final double NS_PER_US = 1_000;
  private static final double TWO_TO_THE_53 = 0x1.0p53;

  private final Scheduler scheduler;
  private final SeededRandomness randomness;
  private final Map<String, ListeningSocket> listening = new HashMap<>();
  private final Map<String, List<Runnable>> bound = new LinkedHashMap<>();
  private final Set<VirtualConnection> connections = new LinkedHashSet<>();
  private final Map<String, List<Delivery>> held = new LinkedHashMap<>();
  private final Set<String> cuts = new LinkedHashSet<>();
  private final Retransmissions retransmissions;
  private final Map<String, Long> backoffEndsNs = new HashMap<>();
  private final Set<String> servers = new LinkedHashSet<>();

  private final Set<String> refusing = new LinkedHashSet<>();
  private final Map<String, Long> slow = new HashMap<>();
  private final Map<String, Integer> interferences = new HashMap<>();
  private final Map<String, Long> distances = new HashMap<>();
  private final Map<String, Map<String, String>> linkNames = new HashMap<>();
  private final Set<String> stepped = new LinkedHashSet<>();
  private final Set<String> switchedOff = new LinkedHashSet<>();
  private final Map<String, String> certificates = new HashMap<>();
  private int opened;
  private int clientDelayUs;
  private Departure delivered = new Departure(0, false);
  private final List<Consumer<SentFrame>> taps = new ArrayList<>();
  private Predicate<SentFrame> withheld = frame -> false;
  private final HeldFrames heldFrames = new HeldFrames();

  private record ListeningSocket(
      List<SimShard> shards,
      String name,
      String protocol,
      IntFunction<Connection.Acceptor> acceptors) {}

  public VirtualNetwork(Scheduler scheduler, long seed) {
    this.scheduler = scheduler;
    this.retransmissions = new Retransmissions(scheduler);
    this.randomness = new SeededRandomness(seed).fork("network");
  }

  public Scheduler scheduler() {
    return scheduler;
  }

  /** Receives the result of a connection attempt, on the shard that made it. */
  public interface Attempt {
    Connection.Listener onConnected(Connection connection);

    /** No process listens on the port. */
    void onRefused();
  }

  /** Binds a port. Connection attempts wait until the process listens on it. */
  public void bind(SimShard shard, int port) {
    bound.put(address(shard.node().host(), port), new ArrayList<>());
  }

  /** Starts a PLAINTEXT listener on a port of the shard's host. */
  public void listen(SimShard shard, int port, String listenerName, Connection.Acceptor acceptor) {
    listen(shard, port, listenerName, "PLAINTEXT", acceptor);
  }

  /** Starts a listener with one of Kafka's security protocols. */
  public void listen(
      SimShard shard,
      int port,
      String listenerName,
      String securityProtocol,
      Connection.Acceptor acceptor) {
    listen(
        port, new ListeningSocket(List.of(shard), listenerName, securityProtocol, i -> acceptor));
  }

  /**
   * Starts a listener that assigns each connection to a random shard, using the acceptor for that
   * shard's index.
   */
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

  /** Makes a host present a client certificate with this name to TLS listeners. */
  public void certify(String host, String principal) {
    certificates.put(host, principal);
  }

  /** Resumes the connection attempts that wait for this address. */
  private void unbind(String address) {
    List<Runnable> waiting = bound.remove(address);
    if (waiting != null) {
      waiting.forEach(Runnable::run);
    }
  }

  /**
   * Connects to a port of a host. The attempt is delayed while the link is cut, and never completes
   * if the host has no power.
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

  /**
   * Carries a step of a TCP handshake, which does not wait behind the frames that a stepped link
   * holds back.
   */
  private void carryHandshake(String from, String to, Runnable arrival) {
    long _ = carry(from, to, 0, null, false, true, arrival);
  }

  private static String address(String host, int port) {
    return host + ":" + port;
  }

  /** Runs {@code arrival} after a random delay, or once the link is healed. */
  void carry(String from, String to, Runnable arrival) {
    long _ = carry(from, to, 0, null, false, false, arrival);
  }

  /**
   * Like {@code carry}, but not before {@code earliestNs}.
   *
   * @return the arrival time, unless the link holds it back
   */
  long carryNotBefore(VirtualConnection sender, long earliestNs, Runnable arrival) {
    return carry(sender.host(), sender.peerHost(), earliestNs, sender, false, false, arrival);
  }

  /** Like {@link #carryNotBefore}, for a frame, which a stepped link holds back. */
  long carryFrame(
      VirtualConnection sender, long earliestNs, boolean ignoresSteps, Runnable arrival) {
    return carry(
        sender.host(), sender.peerHost(), earliestNs, sender, !ignoresSteps, ignoresSteps, arrival);
  }

  private long carry(
      String from,
      String to,
      long earliestNs,
      @Nullable VirtualConnection sender,
      boolean isFrame,
      boolean ignoresSteps,
      Runnable arrival) {
    double uniform = (randomness.nextLong() >>> 11) / TWO_TO_THE_53;
    double meanUs =
        clientDelayUs == 0 || (hasListened(from) && hasListened(to))
            ? MEAN_DELAY_US
            : clientDelayUs;
    long delayNs = MIN_DELAY_NS + (long) (-StrictMath.log(1 - uniform) * meanUs * NS_PER_US);
    String link = link(from, to);
    if (!slow.isEmpty()) {
      delayNs += slow.getOrDefault(link, 0L);
    }
    if (!distances.isEmpty()) {
      delayNs += distances.getOrDefault(link, 0L);
    }
    long arrivesNs = Math.max(scheduler.nowNs() + delayNs, earliestNs);
    Delivery delivery = new Delivery(sender, isFrame, ignoresSteps, arrivesNs, arrival);
    var _ =
        scheduler.after(
            arrivesNs - scheduler.nowNs(), link, "arrival", () -> deliverOrHold(link, delivery));
    return arrivesNs;
  }

  private void deliverOrHold(String link, Delivery delivery) {
    if (retransmissions.queueBehindEarlier(delivery)) {
      return;
    }
    // A delivery queues behind those already held, to keep the link's order.
    boolean overtakes = delivery.ignoresSteps() && stepped.contains(link);
    if (cuts.contains(link)
        || (held.containsKey(link) && !overtakes)
        || (delivery.isFrame() && stepped.contains(link))) {
      held.computeIfAbsent(link, key -> new ArrayList<>()).add(delivery);
    } else {
      delivery.arrival().run();
    }
  }

  /** Reuses one string per link, so that its hash code is cached. */
  private String link(String from, String to) {
    Map<String, String> names = linkNames.get(from);
    String name = names == null ? null : names.get(to);
    if (name == null) {
      name = from + ">" + to;
      linkNames.computeIfAbsent(from, key -> new HashMap<>()).put(to, name);
    }
    return name;
  }

  /** Cuts the link between two hosts in both directions. */
  public void cut(String one, String other) {
    cutOneWay(one, other);
    cutOneWay(other, one);
  }

  /** Cuts the link from one host to another. */
  public void cutOneWay(String from, String to) {
    cuts.add(link(from, to));
  }

  /**
   * Simulates a firewall that refuses new connections from {@code from} to {@code to}, and resets
   * the open ones without notifying {@code to}.
   */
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

  /** Heals all links. Held deliveries continue in order. */
  public void heal() {
    cuts.clear();
    refusing.clear();
    stepped.clear();
    for (String link : held.keySet()) {
      var _ = scheduler.after(0, link, "held arrivals", () -> release(link));
    }
  }

  /** Heals the link from one host to another. Held deliveries continue in order. */
  public void healOneWay(String from, String to) {
    String link = link(from, to);
    cuts.remove(link);
    refusing.remove(link);
    stepped.remove(link);
    var _ = scheduler.after(0, link, "held arrivals", () -> release(link));
  }

  /**
   * Heals a cut link as a real one heals: each connection resumes with its next {@linkplain
   * Retransmissions retransmission}.
   *
   * @return the milliseconds until the last one
   */
  public long healWithBackoff(String from, String to) {
    String link = link(from, to);
    cuts.remove(link);
    long longestNs = 0;
    for (Delivery dropped : Objects.requireNonNullElse(held.remove(link), List.<Delivery>of())) {
      long pauseNs = retransmissions.schedule(link, dropped, one -> deliverOrHold(link, one));
      longestNs = Math.max(longestNs, pauseNs);
    }
    backoffEndsNs.merge(link, scheduler.nowNs() + longestNs, Math::max);
    return (longestNs + NS_PER_MS - 1) / NS_PER_MS;
  }

  private void release(String link) {
    if (!cuts.contains(link)) {
      List<Delivery> arrivals = held.remove(link);
      if (arrivals != null) {
        arrivals.forEach(one -> arrive(link, one));
      }
    }
  }

  private void arrive(String link, Delivery delivery) {
    var _ = scheduler.after(0, link, "held arrival", delivery.arrival());
  }

  /** Sets a permanent latency from one host to another, which adds to that of {@link #slow}. */
  public void distance(String from, String to, long ms) {
    distances.put(link(from, to), ms * NS_PER_MS);
  }

  /** Sets the mean delay to and from the hosts that have never listened; 0 for the usual one. */
  public void delayClients(int meanUs) {
    clientDelayUs = meanUs;
  }

  /** Called before a frame is passed to its receiver. */
  void delivering(Departure departure) {
    delivered = departure;
  }

  /** The sender's state at the time it sent the frame that is being delivered. */
  public Departure departure() {
    return delivered;
  }

  public HeldFrames heldFrames() {
    return heldFrames;
  }

  /** Adds a tap that sees every frame when it is sent. */
  public void tap(Consumer<SentFrame> tap) {
    taps.add(tap);
  }

  /** Makes the sender of a matching frame close its connection instead of sending it. */
  public void closeInsteadOfSending(Predicate<SentFrame> frames) {
    withheld = withheld.or(frames);
  }

  boolean withholds(SentFrame frame) {
    return withheld.test(frame);
  }

  void leaving(SentFrame frame) {
    for (int i = 0, count = taps.size(); i < count; i++) { // a tap may add another
      taps.get(i).accept(frame);
    }
  }

  /** Sets an extra delay from one host to another; 0 removes it. */
  public void slow(String from, String to, long ms) {
    interferences.merge(link(from, to), 1, Integer::sum);
    if (ms == 0) {
      slow.remove(link(from, to));
    } else {
      slow.put(link(from, to), ms * NS_PER_MS);
    }
  }

  /** Resets the open connections between two hosts, and notifies both ends. */
  public void resetBetween(String one, String other) {
    forEachBetween(one, other, VirtualConnection::onPeerClosed);
  }

  /**
   * Makes the open connections between two hosts drop everything silently, as when a middlebox
   * loses their state. New connections are not affected.
   */
  public void muteBetween(String one, String other) {
    forEachBetween(one, other, VirtualConnection::mute);
  }

  /** Adds a delay to the open connections between two hosts. */
  public void delayBetween(String one, String other, long ms) {
    forEachBetween(one, other, end -> end.delay(ms * NS_PER_MS));
  }

  /** Resets the connections between two hosts at their initiating ends first. */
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

  /** Whether the link from one host to another is cut or slowed, or has a connection in backoff. */
  public boolean isImpaired(String from, String to) {
    String link = link(from, to);
    return cuts.contains(link)
        || slow.containsKey(link)
        || scheduler.nowNs() < backoffEndsNs.getOrDefault(link, 0L);
  }

  /** How often the open connections between two hosts were reset, muted or delayed. */
  public int interferences(String one, String other) {
    return interferences.getOrDefault(link(one, other), 0)
        + interferences.getOrDefault(link(other, one), 0);
  }

  /** Counts a fault on the link between two hosts, also one that is injected from elsewhere. */
  public void recordInterference(String one, String other) {
    interferences.merge(link(one, other), 1, Integer::sum);
  }

  private void forEachBetween(String one, String other, Consumer<VirtualConnection> action) {
    recordInterference(one, other);

    for (VirtualConnection end : List.copyOf(connections)) {
      if ((end.host().equals(one) && end.peerHost().equals(other))
          || (end.host().equals(other) && end.peerHost().equals(one))) {
        action.accept(end);
      }
    }
  }

  /**
   * Makes the link from one host to another a stepped link, on which each frame waits for {@link
   * #passFrame}.
   */
  public void step(String from, String to) {
    stepped.add(link(from, to));
  }

  /** The number of frames that a link holds back. */
  public long heldFrames(String from, String to) {
    return held.getOrDefault(link(from, to), List.of()).stream().filter(Delivery::isFrame).count();
  }

  /** Delivers the oldest frame that a stepped link holds back, if there is one. */
  public void passFrame(String from, String to) {
    String link = link(from, to);
    List<Delivery> arrivals = held.getOrDefault(link, new ArrayList<>());
    boolean passed = false;
    while (!arrivals.isEmpty() && !(passed && arrivals.get(0).isFrame())) {
      Delivery next = arrivals.remove(0);
      passed |= next.isFrame();
      arrive(link, next);
    }
    if (arrivals.isEmpty()) {
      held.remove(link);
    }
  }

  /**
   * Discards the deliveries that a link holds back, as when the sender dies before it can
   * retransmit.
   */
  public void loseHeld(String from, String to) {
    held.remove(link(from, to));
  }

  /** The process on a host has ended, and the operating system closes its sockets. */
  void reset(String host) {
    forget(host, true);
  }

  /** A host has lost power. Its peers are not notified, and can only time out. */
  void powerOff(String host) {
    switchedOff.add(host);
    forget(host, false);
  }

  /**
   * Restores a host's power. The host resets its old connections, even if no process is listening
   * yet.
   */
  void powerOn(String host) {
    if (switchedOff.remove(host)) {
      List.copyOf(connections).forEach(one -> one.onPoweredOn(host));
    }
  }

  boolean hasListened(String host) {
    return servers.contains(host);
  }

  boolean isOn(String host) {
    return !switchedOff.contains(host);
  }

  private void forget(String host, boolean notifyPeers) {
    listening.keySet().removeIf(address -> address.startsWith(host + ":"));
    List.copyOf(bound.keySet()).stream()
        .filter(address -> address.startsWith(host + ":"))
        .forEach(this::unbind);
    for (VirtualConnection one : List.copyOf(connections)) {
      if (one.host().equals(host)) {
        connections.remove(one);
        one.die(notifyPeers);
      }
    }
  }

  void closed(VirtualConnection connection) {
    connections.remove(connection);
  }

  /** The number of open connection ends. */
  public int openEnds() {
    return connections.size();
  }
}
