package dev.tidemark.server.survey;

import dev.tidemark.link.MirrorProblem;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.SyncStatus;
import dev.tidemark.monitor.CommitLatency;
import dev.tidemark.monitor.LeaderSummary;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.replica.stats.Throughput;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds what broker 1 reports about the mirrors of the link east. */
public final class MirrorReports {
  public static final String LINK = "east";

  private MirrorReports() {}

  /** The leader of partition 0. Its log starts at offset 0. */
  public static ReplicaStatus leader(String topic, long end, @Nullable MirrorStatus mirror) {
    var leader = new LeaderStatus(List.of(1), 1, false, Throughput.ZERO, 0, 0, List.of());
    return new ReplicaStatus(
        topic, 0, 1, 0, 0, end, end, end, 0, 0, false, leader, null, mirror, null);
  }

  public static MirrorStatus copying(long sourceEnd, long lagMs) {
    return new MirrorStatus(LINK, null, sourceEnd, lagMs, 0);
  }

  public static MirrorStatus failing(MirrorProblem.Kind kind, long sourceEnd, long lagMs) {
    return new MirrorStatus(LINK, new MirrorProblem(kind, "The cause."), sourceEnd, lagMs, 0);
  }

  public static ReplicationSnapshot snapshot(List<SyncStatus> syncs, ReplicaStatus... replicas) {
    return new ReplicationSnapshot(
        1,
        0,
        true,
        new LeaderSummary(
            0, Throughput.ZERO, new CommitLatency(0, 0, 0, 0, 0), List.of(), List.of()),
        List.of(replicas),
        false,
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        syncs,
        0,
        List.of(),
        null,
        null,
        List.of(),
        null,
        List.of());
  }
}
