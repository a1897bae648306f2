package dev.tidemark.logdir;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.log.common.LogId;
import java.util.List;
import java.util.function.Predicate;

/**
 * A log directory's state, for DescribeLogDirs.
 *
 * @param online false if the directory has failed
 * @param holds whether a partition is in the directory
 * @param work the directory's own queues, so that slow I/O delays no other directory
 * @param waitingCopies the damaged replicas that wait for space here
 */
public record LogDirStatus(
    Directory directory,
    boolean online,
    Predicate<LogId> holds,
    Background work,
    List<WaitingCopy> waitingCopies) {}
