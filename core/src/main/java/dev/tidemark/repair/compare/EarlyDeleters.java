package dev.tidemark.repair.compare;

import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.MetadataView;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The followers that were copied again for a {@link HigherStart}. One whose clock is still wrong
 * deletes the same records again, and each copy leaves a lost tail on its disk. So a replica is
 * copied once per run of its broker, which an upgrade ends. Owned by the data shard.
 */
final class EarlyDeleters {
  private static final Logger LOG = LoggerFactory.getLogger(EarlyDeleters.class);

  private record Replica(LogId id, int brokerId) {}

  private final MetadataView view;
  private final Set<Replica> warned = new HashSet<>();
  private final Map<Replica, Long> brokerEpochs = new HashMap<>();

  EarlyDeleters(MetadataView view) {
    this.view = view;
  }

  void onCopied(LogId id, int brokerId) {
    brokerEpochs.put(new Replica(id, brokerId), epochOf(brokerId));
  }

  /** Whether to copy a follower that lacks records. If not, warns once. */
  boolean mayCopy(LogId id, int brokerId) {
    Replica replica = new Replica(id, brokerId);
    if (!Objects.equals(brokerEpochs.get(replica), epochOf(brokerId))) {
      return true;
    }
    if (warned.add(replica)) {
      LOG.warn(
          "[Partition {}] Broker {} has again deleted records before their retention ended, and electing it would delete them on all replicas. Correct its clock and upgrade it next; it is then copied again",
          id,
          brokerId);
    }
    return false;
  }

  private long epochOf(int brokerId) {
    return view.image().cluster().brokerEpoch(brokerId);
  }
}
