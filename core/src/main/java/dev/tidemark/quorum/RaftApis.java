package dev.tidemark.quorum;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.EndQuorumEpochResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchSnapshotResponseData;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.RemoveRaftVoterResponseData;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.message.VoteResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.UnalignedMemoryRecords;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.RaftUtil;

/** Raft's APIs, the version that a node sends of each, and checks of their responses. */
final class RaftApis {
  /**
   * The version sent for each API. Nodes may run different releases, so a new version is first sent
   * one release after it is first supported.
   */
  private static final Map<ApiKeys, Short> SENT =
      Map.of(
          ApiKeys.VOTE, (short) 2,
          ApiKeys.BEGIN_QUORUM_EPOCH, (short) 1,
          ApiKeys.END_QUORUM_EPOCH, (short) 1,
          ApiKeys.FETCH, (short) 18,
          ApiKeys.FETCH_SNAPSHOT, (short) 1,
          ApiKeys.UPDATE_RAFT_VOTER, (short) 0,
          ApiKeys.ADD_RAFT_VOTER, (short) 1,
          ApiKeys.REMOVE_RAFT_VOTER, (short) 0,
          ApiKeys.API_VERSIONS, (short) 4);

  /** The APIs that Raft handles itself. */
  static final List<ApiKeys> HANDLED =
      List.of(
          ApiKeys.FETCH,
          ApiKeys.VOTE,
          ApiKeys.BEGIN_QUORUM_EPOCH,
          ApiKeys.END_QUORUM_EPOCH,
          ApiKeys.DESCRIBE_QUORUM,
          ApiKeys.FETCH_SNAPSHOT,
          ApiKeys.ADD_RAFT_VOTER,
          ApiKeys.REMOVE_RAFT_VOTER,
          ApiKeys.UPDATE_RAFT_VOTER);

  private RaftApis() {}

  static boolean isSent(ApiKeys api, short version) {
    return Objects.equals(SENT.get(api), version);
  }

  static short sentVersion(ApiKeys api) {
    Short version = SENT.get(api);
    if (version == null) {
      throw new IllegalArgumentException("Raft does not send " + api);
    }
    return version;
  }

  /** The response to a request that Raft did not handle. */
  static ApiMessage errorResponse(ApiMessage request, Errors error) {
    if (request.apiKey() == ApiKeys.DESCRIBE_QUORUM.id) { // Kafka's method throws for it
      return new DescribeQuorumResponseData().setErrorCode(error.code());
    }
    return RaftUtil.errorResponse(ApiKeys.forId(request.apiKey()), error);
  }

  /** Whether this is a failed Fetch that names no leader, or only the known one. */
  static boolean isErrorWithoutNewLeader(ApiMessage response, LeaderAndEpoch known) {
    return response instanceof FetchResponseData fetched
        && fetched.responses().stream()
            .flatMap(topic -> topic.partitions().stream())
            .anyMatch(part ->
                part.errorCode() != Errors.NONE.code()
                    && (part.currentLeader().leaderId() < 0
                        || (known.isLeader(part.currentLeader().leaderId())
                            && part.currentLeader().leaderEpoch() == known.epoch())));
  }

  /** Whether a Vote has reached another node than it was meant for. Raft repeats it at once. */
  static boolean isMisdirectedVote(ApiMessage response) {
    return response instanceof VoteResponseData vote
        && vote.topics().stream()
            .flatMap(topic -> topic.partitions().stream())
            .anyMatch(part -> part.errorCode() == Errors.INVALID_VOTER_KEY.code());
  }

  static boolean isPreVote(ApiMessage request) {
    return request instanceof VoteRequestData vote
        && vote.topics().stream()
            .flatMap(topic -> topic.partitions().stream())
            .anyMatch(VoteRequestData.PartitionData::preVote);
  }

  /**
   * Whether this is a Fetch response with a later epoch, or with a leader that is not known yet.
   */
  static boolean revealsElection(ApiMessage response, LeaderAndEpoch known) {
    return response instanceof FetchResponseData fetched
        && fetched.responses().stream()
            .flatMap(topic -> topic.partitions().stream())
            .map(FetchResponseData.PartitionData::currentLeader)
            .anyMatch(leader ->
                leader.leaderEpoch() > known.epoch()
                    || (leader.leaderEpoch() == known.epoch()
                        && leader.leaderId() >= 0
                        && known.leaderId().isEmpty()));
  }

  /** Copies a response's records out of its network frame. */
  static void copyRecords(ApiMessage response) {
    if (response instanceof FetchResponseData fetched) {
      fetched
          .responses()
          .forEach(
              topic -> topic.partitions().forEach(part -> part.setRecords(copyOf(part.records()))));
    } else if (response instanceof FetchSnapshotResponseData snapshot) {
      snapshot
          .topics()
          .forEach(topic ->
              topic
                  .partitions()
                  .forEach(part -> part.setUnalignedRecords(copyOf(part.unalignedRecords()))));
    }
  }

  private static BaseRecords copyOf(BaseRecords records) {
    if (records instanceof MemoryRecords memory) {
      return MemoryRecords.readableRecords(copy(memory.buffer()));
    }
    if (records instanceof UnalignedMemoryRecords memory) {
      return new UnalignedMemoryRecords(copy(memory.buffer()));
    }
    return records == null ? MemoryRecords.EMPTY : records;
  }

  private static ByteBuffer copy(ByteBuffer bytes) {
    return ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
  }

  /**
   * Replaces Kafka's messages for two voter change errors, because they list the voters in an order
   * that differs between JVMs.
   */
  static void stabilizeErrorMessage(ApiMessage request, ApiMessage response) {
    if (request instanceof AddRaftVoterRequestData add
        && response instanceof AddRaftVoterResponseData result
        && result.errorCode() == Errors.DUPLICATE_VOTER.code()) {
      result.setErrorMessage("Node " + add.voterId() + " is already a voter.");
    } else if (request instanceof RemoveRaftVoterRequestData remove
        && response instanceof RemoveRaftVoterResponseData result
        && result.errorCode() == Errors.VOTER_NOT_FOUND.code()) {
      result.setErrorMessage(
          "Cannot remove voter %d with directory id %s: it is not a voter, or is the only one."
              .formatted(remove.voterId(), remove.voterDirectoryId()));
    }
  }

  /** Whether this is a successful response to EndQuorumEpoch. */
  static boolean acceptsResignation(ApiMessage response) {
    return response instanceof EndQuorumEpochResponseData ended
        && ended.topics().stream()
            .flatMap(topic -> topic.partitions().stream())
            .anyMatch(one -> one.errorCode() == Errors.NONE.code());
  }
}
