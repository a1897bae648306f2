package dev.tidemark.controller.member;

import dev.tidemark.metadata.MoveKeys;
import dev.tidemark.quorum.QuorumAddress;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;

/** Every node id that the cluster has a trace of, and the addresses that go with it. */
final class KnownNodes {
  private final NavigableSet<Integer> ids = new TreeSet<>();
  private final Set<Integer> located = new HashSet<>();
  private final Map<String, Integer> byAddress = new HashMap<>();

  /** {@code brokers} stand in for the registrations of the image. */
  KnownNodes(MetadataImage image, QuorumProgress quorum, Map<Integer, BrokerRegistration> brokers) {
    for (Member member : Member.allIn(image).values()) {
      ids.add(member.id());
      // A registration has the current address, and the node may have moved since it joined.
      BrokerRegistration broker = brokers.get(member.id());
      boolean hasMoved =
          broker != null
              && broker.directories().contains(member.directoryId())
              && addresses(broker).noneMatch(address -> address.equals(member.brokerAddress()));
      if (!hasMoved) {
        member.addressesByRole().values().forEach(address -> add(address, member.id()));
      }
    }
    brokers.values().stream()
        .sorted(Comparator.comparingLong(BrokerRegistration::epoch))
        .forEach(broker -> addresses(broker).forEach(address -> add(address, broker.id())));
    quorum.addresses().forEach((id, address) -> add(address, id));
    ids.addAll(MoveKeys.retiredIds(image)); // their machines may boot again
    quorum.all().forEach(replica -> ids.add(replica.id()));
    quorum.voters().forEach(voter -> located.add(voter.id()));
    quorum.all().filter(QuorumProgress.Replica::isFetching).forEach(one -> located.add(one.id()));
    for (TopicImage topic : image.topics().topicsById().values()) {
      topic
          .partitions()
          .values()
          .forEach(partition -> Arrays.stream(partition.replicas).forEach(ids::add));
    }
  }

  private static Stream<QuorumAddress> addresses(BrokerRegistration broker) {
    return broker.listeners().values().stream().map(at -> new QuorumAddress(at.host(), at.port()));
  }

  private void add(QuorumAddress address, int id) {
    ids.add(id);
    located.add(id);
    byAddress.put(address.text().toLowerCase(Locale.ROOT), id);
  }

  boolean contains(int id) {
    return ids.contains(id);
  }

  /** False for an unregistered broker that was formatted by hand: only its replicas are left. */
  boolean hasAddress(int id) {
    return located.contains(id);
  }

  /** The node with this id or address. */
  Optional<Integer> find(String name) {
    return ids.stream()
        .filter(id -> name.equals(id.toString()))
        .findFirst()
        .or(() -> Optional.ofNullable(byAddress.get(name.toLowerCase(Locale.ROOT))));
  }

  /** The id after the highest, so that a gap is not mistaken for the node that left it. */
  int nextId() {
    int first = ids.isEmpty() || ids.last() == Integer.MAX_VALUE ? 1 : ids.last() + 1;
    return IntStream.rangeClosed(first, Integer.MAX_VALUE)
        .filter(id -> !ids.contains(id))
        .findFirst()
        .orElseThrow();
  }
}
