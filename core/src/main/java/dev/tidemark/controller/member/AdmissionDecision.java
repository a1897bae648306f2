package dev.tidemark.controller.member;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.metadata.CordonedBrokers;
import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.metadata.MoveKeys;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.metadata.ReplacedDirectories;
import dev.tidemark.quorum.QuorumAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/**
 * Decides which node an empty node becomes. A node is recognized by its address, so a request that
 * is repeated, after an interruption or the loss of a disk, gets the same id.
 */
final class AdmissionDecision {
  private final MetadataImage image;
  private final QuorumProgress quorum;
  private final AdmissionRequest request;
  private final Member node;
  private final KnownNodes known;

  AdmissionDecision(MetadataImage image, QuorumProgress quorum, AdmissionRequest request) {
    this.image = image;
    this.quorum = quorum;
    this.request = request;
    this.node = request.node();
    this.known = new KnownNodes(image, quorum, image.cluster().brokers());
  }

  /** {@code properties} is the content of the controller's server.properties. */
  Decision<Admission> decide(Map<String, String> properties) {
    try {
      requireValid();
      int id = chooseId(known);
      boolean replaces = known.contains(id);
      if (replaces && quorum.all().noneMatch(replica -> replica.id() == id && replica.is(node))) {
        requireReplaceable(id);
      }
      String text = (replaces ? "in place of node " : "as node ") + id;
      return new Decision<>(records(id, properties), new Admission(Errors.NONE, id, text));
    } catch (RejectedException e) {
      return Decision.of(new Admission(e.error(), AdmissionRequest.NO_ID, e.message()));
    }
  }

  private void requireValid() {
    Collection<QuorumAddress> addresses = node.addressesByRole().values();
    if (DirectoryId.reserved(node.directoryId())
        || addresses.isEmpty()
        || addresses.stream().anyMatch(at -> at.host().isBlank() || at.port() == 0)) {
      throw rejected("the node needs a directory id, and listeners with a host and a fixed port");
    }
  }

  private int chooseId(KnownNodes nodes) {
    Optional<Integer> atOwnAddress =
        node.addressesByRole().values().stream()
            .flatMap(address -> nodes.find(address.text()).stream())
            .findFirst();
    if (!request.replaces().isEmpty()) {
      // The dead node's address is forgotten once it has been replaced.
      int id =
          nodes
              .find(request.replaces())
              .or(() -> atOwnAddress)
              .orElseThrow(() ->
                  rejected(
                      "the cluster has no node '%s' to replace; 'tidemark broker list' and 'tidemark quorum' list its nodes"
                          .formatted(request.replaces())));
      if (node.id() >= 0 && node.id() != id) {
        throw rejected(
            "node.id is %d, but the node to replace is %d; remove node.id"
                .formatted(node.id(), id));
      }
      return id;
    }
    if (node.id() < 0) {
      int preferred = request.preferredId();
      return atOwnAddress.orElse(
          preferred < 0 || nodes.contains(preferred) ? nodes.nextId() : preferred);
    }
    if (nodes.hasAddress(node.id())
        && !atOwnAddress.equals(Optional.of(node.id()))
        && request.keptDirectories().isEmpty()) {
      throw rejected(
          "node.id %1$d belongs to a node at another address; remove node.id to join as a new node, or add '--replace %1$d' if that node is gone for good"
              .formatted(node.id()));
    }
    return node.id();
  }

  private void requireReplaceable(int id) {
    BrokerRegistration broker = image.cluster().broker(id);
    if ((broker != null && !broker.fenced())
        || quorum.all().anyMatch(replica -> replica.id() == id && replica.isFetching())) {
      throw new RejectedException(
          Errors.DUPLICATE_BROKER_REGISTRATION,
          "node %1$d is running, so this node cannot take its place; join with addresses of its own, then run 'tidemark broker retire %1$d'"
              .formatted(id));
    }
    if (quorum.hasVoter(id) && quorum.isStatic()) {
      throw rejected(
          "voters cannot be replaced until all of controller.quorum.voters have run at the same time");
    }
    if (quorum.hasVoter(id) && node.controllerAddress() == null) {
      throw rejected(
          "node %d is a voter, so its replacement needs the controller role".formatted(id));
    }
    if (broker == null) {
      return;
    }
    if (node.brokerAddress() == null) {
      throw rejected("node %d is a broker, so its replacement needs the broker role".formatted(id));
    }
    SortedSet<String> waiting = partitionsWaitingFor(id);
    if (!waiting.isEmpty()) {
      throw rejected(
          "only the disk of node %1$d has all records of %2$s%3$s. Mount that disk if it still exists. To give those records up, run 'tidemark broker unregister %1$d --disk-lost' and start this node %4$s"
              .formatted(
                  id,
                  waiting.first(),
                  waiting.size() == 1 ? "" : " and " + (waiting.size() - 1) + " more",
                  isRecognizedOnceUnregistered(id) ? "again" : "with '--replace " + id + "'"));
    }
  }

  /** Whether the same request would still get this id. A pod cannot be given another option. */
  private boolean isRecognizedOnceUnregistered(int id) {
    Map<Integer, BrokerRegistration> others = new TreeMap<>(image.cluster().brokers());
    others.remove(id);
    try {
      return chooseId(new KnownNodes(image, quorum, others)) == id;
    } catch (RejectedException e) {
      return false;
    }
  }

  private SortedSet<String> partitionsWaitingFor(int id) {
    SortedSet<String> names = new TreeSet<>();
    for (TopicImage topic : image.topics().topicsById().values()) {
      topic
          .partitions()
          .forEach((index, partition) -> {
            if (hasOnlyCopyOn(id, partition)
                && !request.keptDirectories().contains(partition.directory(id))) {
              names.add(topic.name() + "-" + index);
            }
          });
    }
    return names;
  }

  private static boolean hasOnlyCopyOn(int id, PartitionRegistration partition) {
    int[] only = {id};
    return !partition.hasLeader()
        && (Arrays.equals(partition.replicas, only)
            || Arrays.equals(
                IntStream.concat(Arrays.stream(partition.isr), Arrays.stream(partition.elr))
                    .toArray(),
                only));
  }

  private List<ApiMessageAndVersion> records(int id, Map<String, String> properties) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    records.add(
        new Member(
                id,
                node.directoryId(),
                node.brokerAddress(),
                node.controllerAddress(),
                node.isSpare())
            .toRecord());
    if (image.cluster().broker(id) == null && CordonedBrokers.contains(image, id)) {
      // Both are left by its retirement.
      records.add(config(String.valueOf(id), CordonedBrokers.KEY, null));
      records.add(config(String.valueOf(id), MoveKeys.RETIRED, null));
    }
    List<Uuid> current = new ArrayList<>(request.keptDirectories());
    current.add(node.directoryId());
    // A disk that the node already has replaces nothing, so its other directories stay valid.
    if (formerDirectories(id).noneMatch(node.directoryId()::equals)) {
      ReplacedDirectories.valueAfter(image, id, formerDirectories(id), current)
          .ifPresent(ids -> records.add(config("", ReplacedDirectories.key(id), ids)));
    }
    String grow = HealingConfig.GROW_INTERNAL_TOPICS;
    var cluster = new ConfigResource(ConfigResource.Type.BROKER, "");
    Member known = Member.find(image, id);
    if ((known == null || !known.directoryId().equals(node.directoryId()))
        && !properties.containsKey(grow)
        && !image.configs().configMapForResource(cluster).containsKey(grow)) {
      records.add(config("", grow, "true"));
    }
    return records;
  }

  /** Every log directory that the cluster knows this node by, even if it was unregistered. */
  private Stream<Uuid> formerDirectories(int id) {
    return Stream.of(
            Stream.ofNullable(image.cluster().broker(id))
                .flatMap(broker -> broker.directories().stream()),
            Stream.ofNullable(Member.allIn(image).get(id)).map(Member::directoryId),
            quorum.all().filter(one -> one.id() == id).map(QuorumProgress.Replica::directoryId),
            image.topics().topicsById().values().stream()
                .flatMap(topic -> topic.partitions().values().stream())
                .filter(partition -> Replicas.contains(partition.replicas, id))
                .map(partition -> partition.directory(id)))
        .flatMap(ids -> ids)
        .filter(directoryId -> !DirectoryId.reserved(directoryId))
        .sorted();
  }

  private static ApiMessageAndVersion config(String broker, String key, @Nullable String value) {
    return new ApiMessageAndVersion(
        new ConfigRecord()
            .setResourceType(ConfigResource.Type.BROKER.id())
            .setResourceName(broker)
            .setName(key)
            .setValue(value),
        (short) 0);
  }

  private static RejectedException rejected(String reason) {
    return new RejectedException(Errors.INVALID_REGISTRATION, reason);
  }
}
