package dev.tidemark.replica.fetch;

import dev.tidemark.log.common.LogId;

/** A request for a partition's log start and end offsets, sent to its leader in this epoch. */
public record ListOffsetsQuery(LogId id, int leaderEpoch) {}
