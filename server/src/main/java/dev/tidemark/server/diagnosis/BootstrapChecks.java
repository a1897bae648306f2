package dev.tidemark.server.diagnosis;

import dev.tidemark.config.HostPort;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.utils.Utils;

/** Checks that bootstrap servers are one cluster. A client uses whichever responds first. */
public final class BootstrapChecks {
  private BootstrapChecks() {}

  /** What one bootstrap server reports. */
  private record View(String address, ClusterCalls calls, String clusterId, Set<String> brokers) {}

  /**
   * Compares the servers that respond. Blocks.
   *
   * @param optionsFor returns the options with which a command reaches one address
   */
  public static Optional<Finding> run(
      Caller caller, List<HostPort> servers, UnaryOperator<String> optionsFor) {
    if (servers.size() < 2) {
      return Optional.empty();
    }
    List<CompletableFuture<Optional<View>>> asked =
        servers.stream().map(server -> ClusterCalls.async(() -> ask(caller, server))).toList();
    List<View> views = asked.stream().flatMap(view -> view.join().stream()).toList();
    return views.stream()
        .skip(1)
        .filter(other -> areSeparate(views.get(0), other))
        .findFirst()
        .map(other -> finding(views.get(0), other).withOptions(optionsFor.apply(other.address())));
  }

  private static Optional<View> ask(Caller caller, HostPort server) {
    ClusterCalls calls = new ClusterCalls(caller, server.host(), server.port());
    try {
      var metadata =
          (MetadataResponseData)
              calls.any(new MetadataRequestData().setTopics(List.of()), ClusterCalls.TIMEOUT_MS);
      return Optional.of(
          new View(
              Utils.formatAddress(server.host(), server.port()),
              calls,
              Objects.toString(metadata.clusterId(), ""),
              metadata.brokers().stream()
                  .map(broker -> Utils.formatAddress(broker.host(), broker.port()))
                  .collect(Collectors.toSet())));
    } catch (IOException e) {
      return Optional.empty(); // other checks report the brokers that are down
    }
  }

  /**
   * Single servers may have been formatted with one id. Different brokers do not prove that, since
   * each listener has its own addresses, but voters with different disks do.
   */
  private static boolean areSeparate(View one, View other) {
    if (!one.clusterId().equals(other.clusterId())) {
      return true;
    }
    if (!Collections.disjoint(one.brokers(), other.brokers())) {
      return false;
    }
    Set<Uuid> voters = voterDisks(one);
    Set<Uuid> otherVoters = voterDisks(other);
    return !voters.isEmpty() && !otherVoters.isEmpty() && Collections.disjoint(voters, otherVoters);
  }

  private static Set<Uuid> voterDisks(View view) {
    try {
      var quorum =
          (DescribeQuorumResponseData)
              view.calls()
                  .any(
                      DescribeQuorumRequest.singletonRequest(
                          Topic.CLUSTER_METADATA_TOPIC_PARTITION),
                      ClusterCalls.TIMEOUT_MS);
      return quorum.topics().stream()
          .flatMap(topic -> topic.partitions().stream())
          .flatMap(partition -> partition.currentVoters().stream())
          .map(voter -> voter.replicaDirectoryId())
          .collect(Collectors.toSet());
    } catch (IOException | UnsupportedVersionException e) {
      return Set.of(); // other checks report a missing controller, and ZooKeeper has no voters
    }
  }

  private static Finding finding(View one, View other) {
    return new Finding(
        Severity.CRITICAL,
        "several-clusters",
        "bootstrap servers",
        "%s (cluster id %s) and %s (cluster id %s) are separate clusters, so a client with both addresses writes to and reads from either. The other findings concern only one of them."
            .formatted(one.address(), one.clusterId(), other.address(), other.clusterId()),
        "Give clients the addresses of one cluster. If the nodes were meant as one, copy the records that you need to the cluster that stays, and let the other nodes join it with empty log directories: see docs/run/grow.md.",
        "tidemark broker list");
  }
}
