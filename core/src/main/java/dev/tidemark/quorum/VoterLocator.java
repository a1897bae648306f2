package dev.tidemark.quorum;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.protocol.PeerConnection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds voters that are no longer at their addresses in the metadata log. Only a leader can correct
 * those addresses, and Raft asks for votes at no others, so voters that have all moved could never
 * elect one.
 *
 * <p>This class asks the listed controllers who they are. One with a voter's id and directory id
 * gets the requests for that voter's stored address, until Raft has stored the new one.
 *
 * <p>A voter that no list names is stored under its machine's name, which a container does not
 * keep. So a voter that has moved also reports its new address in those requests. The listed
 * controllers pass it on, and one of them is enough for all voters to find each other.
 */
final class VoterLocator {
  private static final Logger LOG = LoggerFactory.getLogger(VoterLocator.class);

  /** The least time between requests to one address. */
  private static final long INTERVAL_MS = 500;

  private final QuorumNodeConfig config;
  private final Dialer dialer;
  private final Shard shard;
  private final Map<QuorumAddress, Candidate> candidates = new LinkedHashMap<>();
  private final Map<QuorumAddress, Candidate> foundByStored = new LinkedHashMap<>();
  private final ReportedAddresses reported;
  private BooleanSupplier hasMoved = () -> false;
  private Function<ControllerStatus, Optional<QuorumAddress>> storedAddress =
      status -> Optional.empty();

  VoterLocator(QuorumNodeConfig config, Dialer dialer, Shard shard) {
    this.config = config;
    this.dialer = dialer;
    this.shard = shard;
    this.reported = new ReportedAddresses(shard.clock());
  }

  /** Sets the lookup of a controller's stored address, which is empty unless it is a voter. */
  void recognizeVotersWith(Function<ControllerStatus, Optional<QuorumAddress>> lookup) {
    storedAddress = lookup;
  }

  /**
   * Where to send a request that Raft has addressed to {@code stored}. Another node may have that
   * address by now; a bootstrap server has a negative id.
   */
  QuorumAddress route(int nodeId, QuorumAddress stored) {
    Candidate found = foundByStored.get(stored);
    if (found == null || (nodeId >= 0 && nodeId != found.nodeId)) {
      return stored;
    }
    candidates.computeIfAbsent(stored, Candidate::new).ask(false); // what was found may be a copy
    return found.address;
  }

  /** Makes this node report its address while the condition holds. */
  void reportAddressWhile(BooleanSupplier condition) {
    hasMoved = condition;
  }

  /**
   * Takes the address that a request for this node's status reports, and passes on all recent ones.
   */
  void onStatusRequest(ApiMessage request, ApiMessage response) {
    ReportedAddresses.in(request).forEach(reported::add);
    ReportedAddresses.put(response, reported.recent());
  }

  /**
   * Looks for the voter with this address, unless the configs have that address too and no other
   * node has claimed it. If this node has moved, it asks in any case, since the others cannot find
   * it otherwise.
   */
  void search(QuorumAddress stored) {
    boolean reports = hasMoved.getAsBoolean();
    boolean isRouted = foundByStored.containsKey(stored);
    if (config.listed().contains(stored) && !reports && !isRouted) {
      return;
    }
    Set<QuorumAddress> places = new LinkedHashSet<>(config.listed().candidates(stored.port()));
    if (reports || isRouted || respondsAt(stored)) {
      places.add(stored);
    }
    places.addAll(reported.recent());
    candidates.values().forEach(candidate -> places.addAll(candidate.referrals));
    foundByStored.values().forEach(found -> places.add(found.address));
    places.remove(config.address());
    places.forEach(address -> candidates.computeIfAbsent(address, Candidate::new).ask(reports));
    closeUnused();
  }

  /** Whether the voter with this stored address was there when it was last asked. */
  private boolean respondsAt(QuorumAddress stored) {
    Candidate candidate = candidates.get(stored);
    return candidate != null && candidate.isStored;
  }

  private void closeUnused() {
    long nowMs = shard.clock().monotonicMs();
    for (Candidate candidate : List.copyOf(candidates.values())) {
      if (nowMs - candidate.lastWantedMs > ReportedAddresses.EXPIRY_MS) {
        candidate.connection.close();
        candidates.remove(candidate.address);
      }
    }
  }

  void close() {
    candidates.values().forEach(candidate -> candidate.connection.close());
    candidates.clear();
  }

  private final class Candidate implements PeerConnection.ResponseHandler {
    private final QuorumAddress address;
    private final PeerConnection connection;
    private int nodeId;
    private boolean isStored;
    private List<QuorumAddress> referrals = List.of();
    private long lastWantedMs;
    private long nextRequestMs = Long.MIN_VALUE;

    Candidate(QuorumAddress address) {
      this.address = address;
      this.connection =
          new PeerConnection(
              dialer, shard.timers(), "raft-" + config.nodeId(), address.host(), address.port());
    }

    void ask(boolean reports) {
      long nowMs = shard.clock().monotonicMs();
      lastWantedMs = nowMs;
      if (connection.inFlight() == 0 && nowMs >= nextRequestMs) {
        nextRequestMs = nowMs + INTERVAL_MS;
        ApiMessage request = ControllerStatus.request(config.clusterId());
        if (reports) {
          ReportedAddresses.put(request, Stream.ofNullable(config.address()).toList());
        }
        connection.send(
            ApiKeys.FETCH,
            ControllerStatus.VERSION,
            request,
            config.timeouts().requestTimeoutMs(),
            this);
      }
    }

    @Override
    public void onResponse(ApiMessage response) {
      referrals = ReportedAddresses.in(response);
      var responder = Optional.ofNullable(ControllerStatus.of(response));
      responder.ifPresent(status -> nodeId = status.nodeId());
      Optional<QuorumAddress> own =
          responder.filter(status -> status.nodeId() != config.nodeId()).flatMap(storedAddress);
      isStored = own.filter(address::equals).isPresent();
      if (isStored) {
        foundByStored.remove(address); // whatever was found in its place is a copy
      }
      QuorumAddress stored = own.filter(old -> !respondsAt(old)).orElse(null);
      if (stored != null && equals(foundByStored.get(stored))) {
        return;
      }
      forget();
      if (stored != null && foundByStored.putIfAbsent(stored, this) == null) {
        LOG.info("The voter that is stored as {} responds at {}", stored.text(), address.text());
        candidates.computeIfAbsent(stored, Candidate::new).ask(false);
      }
    }

    @Override
    public void onFailed(PeerConnection.Failure failure) {
      referrals = List.of();
      isStored = false;
      forget();
    }

    private void forget() {
      foundByStored.values().removeIf(this::equals);
    }
  }
}
