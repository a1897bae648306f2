package dev.tidemark.server.join;

import dev.tidemark.quorum.QuorumAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/**
 * Decides whether this node starts a new cluster. Only the first founder does, and only if every
 * founder reports an empty disk: a majority is not enough, since the rest may hold a cluster. That
 * node also needs a {@link dev.tidemark.logdir.NewClusterPermit}, since all disks may be missing.
 */
final class FormingRule {
  private FormingRule() {}

  /** Returns why this node must wait, or empty if it forms. {@code founders} is in list order. */
  static Optional<String> obstacle(FounderStatus own, Map<QuorumAddress, Peer> founders) {
    String exists =
        "the cluster exists already, but has no active controller that this node can reach";
    if (own.state() == FounderStatus.State.REJOINING) {
      return Optional.of(exists);
    }
    List<String> problems = new ArrayList<>();
    Map<Uuid, FounderStatus> empty = new LinkedHashMap<>();
    founders.forEach((address, peer) -> {
      if (peer instanceof Peer.Unreachable unreachable) {
        problems.add(unreachable.reason());
      } else if (!(peer instanceof FounderStatus status)
          || status.state() == FounderStatus.State.REJOINING) {
        problems.add(address.text() + " reports that " + exists);
      } else if (!status.founders().equals(own.founders())) {
        problems.add(
            "%s has the list %s, but all need the same list in the same order"
                .formatted(address.text(), status.founders()));
      } else if (empty.put(status.directoryId(), status) != null) {
        problems.add(address.text() + " is a second address of a node in the list");
      }
    });
    if (!problems.isEmpty()) {
      return Optional.of(String.join("; ", problems));
    }
    boolean forms =
        empty.keySet().iterator().next().equals(own.directoryId())
            && empty.values().stream()
                .allMatch(status -> status.state() == FounderStatus.State.READY);
    return forms
        ? Optional.empty()
        : Optional.of(
            "all listed nodes are empty. If the cluster has existed, mount their disks. A new one is formed by %s, once 'tidemark allow-new-cluster' has run there"
                .formatted(founders.keySet().iterator().next().text()));
  }
}
