package dev.tidemark.log;

import dev.tidemark.log.journal.MarkFiles;
import dev.tidemark.log.segment.Segment;

/**
 * Permits the {@link Journal} to write into one segment of one log. On disk it is an empty file in
 * the partition directory with a random token in its name, and a replay applies only the entries
 * that have this token.
 *
 * <p>A mark ends when its segment rolls or the log is truncated. The next flush then syncs the
 * segment and replaces the file, before a truncation shortens the segment or the cleaner may
 * replace it. A partition that is created or copied again has a new directory, without the file. So
 * a replay writes only bytes that the segment already had at the same position.
 */
final class JournalMark {
  final PartitionLog log;
  final Segment segment;
  final long token;
  private final int truncations;

  /** The size of the segment's durable part; -1 until the mark's file is durable. */
  private int durableBytes = -1;

  JournalMark(PartitionLog log, long token) {
    this.log = log;
    this.segment = log.state().segments.active();
    this.token = token;
    this.truncations = log.state().truncations();
  }

  boolean hasEnded() {
    return log.state().segments.active() != segment || log.state().truncations() != truncations;
  }

  int durableBytes() {
    return durableBytes;
  }

  void onDurable(int bytes) {
    durableBytes = Math.max(durableBytes, bytes);
  }

  String fileName() {
    return MarkFiles.fileName(token);
  }
}
