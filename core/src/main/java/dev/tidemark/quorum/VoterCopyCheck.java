package dev.tidemark.quorum;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.protocol.PeerConnection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether this voter is a copy of one that runs. Raft cannot tell them apart, and would
 * count the vote of each. So the node calls the address that the voters have for it. If another
 * process responds with the same node id and directory id, this one is the copy.
 *
 * <p>A firewall may keep a copy from its original, and a copied hosts file may lead it to itself.
 * So the other controllers make that call too, and the node asks for no new address until one of
 * them has.
 */
final class VoterCopyCheck {
  private static final long TIMEOUT_MS = 10_000;

  /**
   * For a call on a peer's behalf. It outlasts usual pauses, and a moved voter counts meanwhile.
   */
  private static final long RELAY_TIMEOUT_MS = 5_000;

  private static final long RETRY_MS = 1_000;

  private final QuorumNodeConfig config;
  private final Shard shard;
  private final Dialer dialer;
  private final Voters voters;
  private final VoterProcess own;
  private final Set<QuorumAddress> askedPeers = new HashSet<>();

  /** The stored address of the latest check. */
  private @Nullable QuorumAddress checked;

  private boolean hasPassed;
  private boolean isClosed;

  /** What the metadata log has of the voters, and what follows from a check. */
  interface Voters {
    /** Empty unless that node and disk are one of several voters. */
    Optional<QuorumAddress> storedAddress(int nodeId, Uuid directoryId);

    List<QuorumAddress> knownAddresses();

    OffsetAndEpoch logEnd();

    void onCopy();

    /** This node's own call has found no original. */
    void onNoOriginal();
  }

  VoterCopyCheck(QuorumNodeConfig config, Shard shard, Dialer dialer, Voters voters) {
    this.config = config;
    this.shard = shard;
    this.dialer = dialer;
    this.voters = voters;
    long processId = shard.randomness().fork("voter-copy").nextLong();
    this.own = new VoterProcess(config.nodeId(), config.directoryId(), processId);
  }

  /** Call once the node is listening, since the address usually leads to this very process. */
  void start() {
    storedAddress().ifPresent(this::check);
  }

  /** Whether Raft may send UpdateRaftVoter. Starts the check that this needs. */
  boolean mayUpdateVoter() {
    Optional<QuorumAddress> old = oldAddress();
    old.ifPresent(this::check);
    return old.isEmpty() || (hasPassed && !isClosed);
  }

  /** Responds to a request for this node's status, or with that of the sender's original. */
  void respond(ApiMessage request, ApiMessage status, Consumer<ApiMessage> onResponse) {
    own.putIdIn(status);
    VoterProcess sender = VoterProcess.in(request);
    // A process that is exiting is no original. Of two that run, either may be the copy.
    if (isClosed || (sender != null && sender.isCopyOf(status))) {
      onResponse.accept(noStatus(request));
      return;
    }
    QuorumAddress stored =
        sender == null
            ? null
            : voters.storedAddress(sender.nodeId(), sender.directoryId()).orElse(null);
    if (sender == null || stored == null) {
      onResponse.accept(status);
    } else if (VoterProcess.knowsLaterAddress(request, stored, voters.logEnd())) {
      onResponse.accept(noStatus(request)); // this node has missed a move, so the sender asks again
    } else {
      call(
          stored,
          ControllerStatus.request(config.clusterId()),
          RELAY_TIMEOUT_MS,
          found -> onResponse.accept(sender.isCopyOf(found) ? found : status));
    }
  }

  void close() {
    isClosed = true;
  }

  private Optional<QuorumAddress> storedAddress() {
    return voters.storedAddress(own.nodeId(), own.directoryId());
  }

  private Optional<QuorumAddress> oldAddress() {
    return storedAddress().filter(stored -> !stored.equals(config.address()));
  }

  private static ApiMessage noStatus(ApiMessage request) {
    return RaftApis.errorResponse(request, Errors.BROKER_NOT_AVAILABLE);
  }

  private void check(QuorumAddress stored) {
    if (stored.equals(checked)) {
      return;
    }
    checked = stored;
    hasPassed = false;
    call(
        stored,
        ControllerStatus.request(config.clusterId()),
        TIMEOUT_MS,
        response -> {
          if (own.isCopyOf(response)) {
            voters.onCopy();
          } else {
            voters.onNoOriginal();
          }
        });
    askPeers(stored);
  }

  /** Goes on until the new address is stored, since the original may only have been restarting. */
  private void askPeers(QuorumAddress stored) {
    if (isClosed || !stored.equals(checked)) {
      return;
    }
    if (hasPassed && oldAddress().isEmpty()) {
      checked = null;
      return;
    }
    Set<QuorumAddress> peers = new LinkedHashSet<>(voters.knownAddresses());
    peers.addAll(config.listed().candidates(stored.port()));
    peers.remove(config.address());
    peers.stream().filter(askedPeers::add).forEach(peer -> ask(peer, stored));
    var _ = shard.timers().schedule(RETRY_MS, () -> askPeers(stored));
  }

  private void ask(QuorumAddress peer, QuorumAddress stored) {
    ApiMessage request = ControllerStatus.request(config.clusterId());
    // This log may have learned of a move since the check began.
    own.putIn(request, storedAddress().orElse(stored), voters.logEnd());
    call(
        peer,
        request,
        TIMEOUT_MS,
        response -> {
          askedPeers.remove(peer);
          if (own.isCopyOf(response)) {
            voters.onCopy();
          } else if (ControllerStatus.of(response) != null && !own.hasSent(response)) {
            hasPassed |= stored.equals(checked);
          }
        });
  }

  /** A failure gives a response without a status. */
  private void call(
      QuorumAddress address, ApiMessage request, long timeoutMs, Consumer<ApiMessage> onResponse) {
    PeerConnection connection =
        new PeerConnection(
            dialer, shard.timers(), "raft-" + config.nodeId(), address.host(), address.port());
    connection.send(
        ApiKeys.FETCH,
        ControllerStatus.VERSION,
        request,
        timeoutMs,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            connection.close();
            onResponse.accept(response);
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            onResponse(noStatus(request));
          }
        });
  }
}
