package dev.tidemark.quorum;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.raft.ElectionState;
import org.apache.kafka.raft.NamedQuorumStateStore;
import org.apache.kafka.raft.generated.QuorumStateData;
import org.apache.kafka.server.common.KRaftVersion;
import org.jspecify.annotations.Nullable;

/** Stores Raft's epoch and vote in {@code quorum-state}. Each write is synced before it returns. */
final class ElectionStateStore extends NamedQuorumStateStore {
  private static final short DATA_VERSION = 1;

  private final Directory dir;
  private final int nodeId;
  private final IntPredicate hasAddress;
  private final SyncTimer syncTimer;
  private QuorumStateFile.@Nullable Content written;

  ElectionStateStore(Directory dir, int nodeId, IntPredicate hasAddress, SyncTimer syncTimer) {
    super(QuorumStateFile.FILE);
    this.dir = dir;
    this.nodeId = nodeId;
    this.hasAddress = hasAddress;
    this.syncTimer = syncTimer;
  }

  @Override
  public Optional<ElectionState> readElectionState() {
    try {
      return QuorumStateFile.read(dir)
          .map(this::withoutFailedCandidacy)
          .map(this::withoutUnknownLeader)
          .map(content ->
              ElectionState.fromQuorumStateData(
                  new QuorumStateData()
                      .setLeaderId(content.leaderId())
                      .setLeaderEpoch(content.epoch())
                      .setVotedId(content.votedId())
                      .setVotedDirectoryId(content.votedDirectoryId())));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Drops this node's vote for itself, unless it won that election. Kafka's client would otherwise
   * resume as a candidate, and throw if the node has since been removed from the voters. Forgetting
   * the vote is safe, because the restart ended the candidacy.
   */
  private QuorumStateFile.Content withoutFailedCandidacy(QuorumStateFile.Content stored) {
    return stored.votedId() == nodeId && stored.leaderId() != nodeId
        ? new QuorumStateFile.Content(
            stored.leaderId(), stored.epoch(), QuorumStateFile.NONE, Uuid.ZERO_UUID)
        : stored;
  }

  /**
   * Drops a leader that the log's voter set lacks, so that it is discovered again with its address.
   * Kafka's client would otherwise stay unattached, and throw at that leader's Fetch response.
   */
  private QuorumStateFile.Content withoutUnknownLeader(QuorumStateFile.Content stored) {
    return stored.leaderId() == nodeId || hasAddress.test(stored.leaderId())
        ? stored
        : new QuorumStateFile.Content(
            QuorumStateFile.NONE, stored.epoch(), stored.votedId(), stored.votedDirectoryId());
  }

  @Override
  public void writeElectionState(ElectionState state, KRaftVersion unused) {
    QuorumStateData data = state.toQuorumStateData(DATA_VERSION);
    var content =
        new QuorumStateFile.Content(
            data.leaderId(), data.leaderEpoch(), data.votedId(), data.votedDirectoryId());
    if (content.equals(written)) {
      return; // Raft also stores transitions that change nothing durable, as around a pre-vote
    }
    try {
      written = null;
      syncTimer.measure(2, () -> QuorumStateFile.write(dir, content));
      written = content;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void clear() {
    written = null;
    try {
      dir.delete(QuorumStateFile.FILE);
      dir.sync();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
