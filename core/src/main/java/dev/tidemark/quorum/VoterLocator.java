package dev.tidemark.quorum;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.protocol.PeerConnection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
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
  private Function<ControllerStatus, Optional<QuorumAddress>> storedAddress =
      status -> Optional.empty();

  VoterLocator(QuorumNodeConfig config, Dialer dialer, Shard shard) {
    this.config = config;
    this.dialer = dialer;
    this.shard = shard;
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
    return found != null && (nodeId < 0 || nodeId == found.nodeId) ? found.address : stored;
  }

  /** Looks for the voter with this address, unless the configs have that address too. */
  void search(QuorumAddress stored) {
    if (!config.listed().contains(stored)) {
      config.listed().candidates(stored.port()).stream()
          .filter(address -> !address.equals(config.address()))
          .forEach(address -> candidates.computeIfAbsent(address, Candidate::new).ask());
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
    private long nextRequestMs = Long.MIN_VALUE;

    Candidate(QuorumAddress address) {
      this.address = address;
      this.connection =
          new PeerConnection(
              dialer, shard.timers(), "raft-" + config.nodeId(), address.host(), address.port());
    }

    void ask() {
      long nowMs = shard.clock().monotonicMs();
      if (connection.inFlight() == 0 && nowMs >= nextRequestMs) {
        nextRequestMs = nowMs + INTERVAL_MS;
        connection.send(
            ApiKeys.FETCH,
            ControllerStatus.VERSION,
            ControllerStatus.request(config.clusterId()),
            config.timeouts().requestTimeoutMs(),
            this);
      }
    }

    @Override
    public void onResponse(ApiMessage response) {
      var reported = Optional.ofNullable(ControllerStatus.of(response));
      reported.ifPresent(status -> nodeId = status.nodeId());
      QuorumAddress stored =
          reported
              .filter(status -> status.nodeId() != config.nodeId())
              .flatMap(storedAddress)
              .filter(old -> !old.equals(address) && !config.listed().contains(old))
              .orElse(null);
      if (stored != null && equals(foundByStored.get(stored))) {
        return;
      }
      forget();
      if (stored != null && foundByStored.putIfAbsent(stored, this) == null) {
        LOG.info("The voter that is stored as {} responds at {}", stored.text(), address.text());
      }
    }

    @Override
    public void onFailed(PeerConnection.Failure failure) {
      forget();
    }

    private void forget() {
      foundByStored.values().removeIf(this::equals);
    }
  }
}
