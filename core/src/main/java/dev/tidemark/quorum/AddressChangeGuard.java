package dev.tidemark.quorum;

import dev.tidemark.quorum.VoterCopyCheck.VoterProcess;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.message.UpdateRaftVoterRequestData;
import org.apache.kafka.common.message.UpdateRaftVoterResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Lets the leader store a voter's new address only after a {@link VoterCopyCheck} of the old one. A
 * copy makes that check itself, but a firewall may keep it from the original.
 *
 * <p>A request does not wait for the check, since its sender fetches nothing meanwhile. Raft
 * repeats it every few seconds.
 */
final class AddressChangeGuard {
  /** Outlasts an original's usual pauses. A moved voter fetches and counts meanwhile. */
  private static final long TIMEOUT_MS = 5_000;

  private final VoterCopyCheck copyCheck;
  private final String listenerName;
  private final Map<Integer, Change> lastByVoter = new HashMap<>();

  private record Claim(VoterProcess process, QuorumAddress stored, int leaderEpoch) {}

  private static final class Change {
    final Claim claim;
    Errors result = Errors.REQUEST_TIMED_OUT;

    Change(Claim claim) {
      this.claim = claim;
    }
  }

  AddressChangeGuard(VoterCopyCheck copyCheck, String listenerName) {
    this.copyCheck = copyCheck;
    this.listenerName = listenerName;
  }

  /** Whether the leader has found that this node is a copy. */
  static boolean reportsCopy(ApiMessage response) {
    return response instanceof UpdateRaftVoterResponseData update
        && update.errorCode() == Errors.DUPLICATE_VOTER.code();
  }

  /**
   * The error for a request to the leader, or NONE if Raft may have it now.
   *
   * @param submit gives Raft the request, if a check that this call starts finds no original
   */
  Errors check(UpdateRaftVoterRequestData request, QuorumAddress stored, Runnable submit) {
    var process =
        new VoterProcess(request.voterId(), request.voterDirectoryId(), VoterProcess.idIn(request));
    if (process.id() == VoterProcess.NO_ID || keeps(request, stored)) {
      return Errors.NONE;
    }
    var change = new Change(new Claim(process, stored, request.currentLeaderEpoch()));
    Change last = lastByVoter.get(process.nodeId());
    if (last != null && last.claim.equals(change.claim)) {
      return last.result;
    }
    lastByVoter.put(process.nodeId(), change);
    copyCheck.start(
        process,
        stored,
        TIMEOUT_MS,
        isCopy -> {
          change.result = isCopy ? Errors.DUPLICATE_VOTER : Errors.NONE;
          if (!isCopy && change.equals(lastByVoter.get(process.nodeId()))) {
            submit.run();
          }
        });
    return change.result;
  }

  private boolean keeps(UpdateRaftVoterRequestData request, QuorumAddress stored) {
    return request.listeners().stream()
        .filter(one -> one.name().equalsIgnoreCase(listenerName))
        .anyMatch(one -> stored.equals(new QuorumAddress(one.host(), one.port())));
  }
}
