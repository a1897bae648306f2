package dev.tidemark.plan;

import java.util.List;

/**
 * Estimates how a broker's new replicas divide among its log directories. The controller puts each
 * into the one with the fewest replicas, whatever their sizes.
 */
final class LogDirShares {
  /** Writes between two readings of one volume stay below this fraction of the broker's bytes. */
  private static final int DRIFT_DIVISOR = 1_000;

  private final int volumes;
  private final double averageReplicas;

  LogDirShares(List<ClusterModel.LogDir> dirs, PlanLimits limits) {
    volumes = dirs.size() < 2 || limits.fitsEachLogDir() || isOneVolume(dirs) ? 1 : dirs.size();
    averageReplicas = dirs.stream().mapToInt(dir -> dir.replicaBytes().size()).average().orElse(0);
  }

  private static boolean isOneVolume(List<ClusterModel.LogDir> dirs) {
    long held =
        dirs.stream()
            .flatMap(dir -> dir.replicaBytes().values().stream())
            .mapToLong(bytes -> bytes)
            .sum();
    ClusterModel.LogDir first = dirs.get(0);
    return first.totalBytes() - first.freeBytes() >= held
        && dirs.stream()
            .allMatch(dir ->
                dir.totalBytes() == first.totalBytes()
                    && Math.abs(dir.freeBytes() - first.freeBytes()) <= held / DRIFT_DIVISOR);
  }

  /** The directory's share of the new replicas' bytes, with the largest of them as a margin. */
  long bytesFor(ClusterModel.LogDir dir, int replicas, long bytes, long largestBytes) {
    if (volumes == 1 || replicas == 0) {
      return bytes;
    }
    double lacking = Math.max(0, averageReplicas - dir.replicaBytes().size());
    return Math.min(bytes, (long) (bytes * (1.0 / volumes + lacking / replicas)) + largestBytes);
  }
}
