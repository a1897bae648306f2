package dev.tidemark.quorum;

import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.message.VoteResponseData;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Limits the elections of a voter whose log has lost committed records, until it has fetched them
 * again. It may have been part of the majority that had them, so Raft's own comparison of logs
 * could elect a leader without them.
 */
record ShortenedLogGuard(RaftLogStore log) {
  /** The node has won an election without any other vote, since its log names no other voter. */
  static final class ElectedException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    ElectedException() {
      super("The only voter has lost committed metadata");
    }
  }

  boolean isShortened() {
    return log.endOffset().offset() < log.committedOffset();
  }

  /** Whether this is a vote for this node, or a request of a candidate that is also too short. */
  boolean blocks(ApiMessage message) {
    if (message instanceof VoteRequestData vote) {
      return isShortened()
          && vote.topics().stream()
              .flatMap(topic -> topic.partitions().stream())
              .anyMatch(candidate -> candidate.lastOffset() < log.committedOffset());
    }
    return message instanceof VoteResponseData vote
        && isShortened()
        && vote.topics().stream()
            .flatMap(topic -> topic.partitions().stream())
            .anyMatch(VoteResponseData.PartitionData::voteGranted);
  }

  String describe(String path) {
    return "%s ends at offset %d, but all records below %d were committed"
        .formatted(path, log.endOffset().offset(), log.committedOffset());
  }
}
