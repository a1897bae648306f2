package dev.tidemark.server.survey;

import static java.util.Objects.requireNonNull;

import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.contract.PartitionFacts;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.NodeApiVersions;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to specific brokers. Kafka's admin client picks a broker itself, and could get
 * stuck on the very broker whose hang the operator is investigating.
 */
public final class ClusterCalls {
  /** A broker that takes longer counts as unresponsive. */
  public static final int TIMEOUT_MS = 3_000;

  /** A request gives up after this many brokers have timed out. */
  private static final int MAX_TIMEOUTS = 3;

  private final Map<Node, NodeApiVersions> versions = new ConcurrentHashMap<>();
  private final Caller caller;
  private volatile Node preferred;
  private volatile List<Node> brokers = List.of();

  public ClusterCalls(Caller caller, String host, int port) {
    this.caller = caller;
    preferred = new Node(-1, host, port);
  }

  /** Returns the caller, for requests that need a specific version. */
  public Caller caller() {
    return caller;
  }

  /** Runs blocking work on a daemon thread of its own. */
  public static <T> CompletableFuture<T> async(Callable<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Thread thread =
        new Thread(
            () -> {
              try {
                result.complete(work.call());
              } catch (Exception e) {
                result.completeExceptionally(e);
              }
            },
            "tidemark-request");
    thread.setDaemon(true);
    thread.start();
    return result;
  }

  /** Returns why a call failed, also one that ran through {@link #async}. */
  public static String reason(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException ? requireNonNull(failure.getCause()) : failure;
    return Objects.toString(cause.getMessage(), "connection closed");
  }

  /** Throws if a response has an error. */
  public static void check(String action, short errorCode, @Nullable String message)
      throws IOException {
    if (errorCode != Errors.NONE.code()) {
      Errors error = Errors.forCode(errorCode);
      throw new IOException(
          "%s failed with %s: %s"
              .formatted(
                  action, error, message == null || message.isEmpty() ? error.message() : message),
          error.exception());
    }
  }

  /** Sends further requests to this broker for as long as it responds. */
  public void prefer(Node broker) {
    preferred = broker;
  }

  public Node preferred() {
    return preferred;
  }

  /**
   * Sends an idempotent request to the broker that responded last, and falls back to the others.
   */
  public ApiMessage any(ApiMessage request, int timeoutMs) throws IOException {
    Node first = preferred;
    List<Node> candidates = new ArrayList<>(List.of(first));
    brokers.stream()
        .filter(one ->
            !one.isFenced() && !(one.port() == first.port() && one.host().equals(first.host())))
        .forEach(candidates::add);
    List<String> failures = new ArrayList<>();
    int timeouts = 0;
    for (Node broker : candidates) {
      try {
        ApiMessage response = call(broker, request, timeoutMs);
        preferred = broker;
        return response;
      } catch (IOException e) {
        failures.add(broker.host() + ":" + broker.port() + " (" + e.getMessage() + ")");
        if (e instanceof SocketTimeoutException && ++timeouts == MAX_TIMEOUTS) {
          break;
        }
      }
    }
    throw new IOException(
        "%s got no response from %s; check that the brokers and a majority of controllers run"
            .formatted(ApiKeys.forId(request.apiKey()).name, String.join(", ", failures)));
  }

  /** Sends a request to one broker, in the highest version that it supports. */
  public ApiMessage call(Node broker, ApiMessage request, int timeoutMs) throws IOException {
    short version = versions(broker).latestUsableVersion(ApiKeys.forId(request.apiKey()));
    // The tools report a leader that cannot prove itself, and so must learn who it is.
    if (request instanceof MetadataRequestData
        && isTidemark(broker)
        && !PrivateField.RECORDED_LEADERS.isIn(request)) {
      PrivateField.RECORDED_LEADERS.putFlag(request);
    }
    return caller.call(broker.host(), broker.port(), request, version, timeoutMs);
  }

  boolean hasAuthorizer(Node broker) throws IOException {
    var request =
        new DescribeAclsRequest.Builder(
                new AclBindingFilter(
                    new ResourcePatternFilter(ResourceType.CLUSTER, null, PatternType.ANY),
                    AccessControlEntryFilter.ANY))
            .build()
            .data();
    var response = (DescribeAclsResponseData) call(broker, request, TIMEOUT_MS);
    return response.errorCode() != Errors.SECURITY_DISABLED.code();
  }

  public boolean isTidemark() throws IOException {
    return isTidemark(preferred);
  }

  private boolean isTidemark(Node broker) throws IOException {
    return versions(broker).supportedFeatures().containsKey("tidemark.version");
  }

  /** Returns the registered brokers by id; Kafka before 4.0 omits the fenced ones. */
  public List<Node> brokers() throws IOException {
    if (versions(preferred).apiVersion(ApiKeys.DESCRIBE_CLUSTER) == null) { // before Kafka 2.8
      brokers =
          ((MetadataResponseData) any(metadataRequest(List.of()), TIMEOUT_MS))
              .brokers().stream()
                  .map(one -> new Node(one.nodeId(), one.host(), one.port(), one.rack()))
                  .sorted(Comparator.comparingInt(Node::id))
                  .toList();
      return brokers;
    }
    boolean listsFenced = versions(preferred).latestUsableVersion(ApiKeys.DESCRIBE_CLUSTER) >= 2;
    var response =
        (DescribeClusterResponseData)
            any(new DescribeClusterRequestData().setIncludeFencedBrokers(listsFenced), TIMEOUT_MS);
    check("DescribeCluster", response.errorCode(), response.errorMessage());
    brokers =
        response.brokers().stream()
            .map(
                one -> new Node(one.brokerId(), one.host(), one.port(), one.rack(), one.isFenced()))
            .sorted(Comparator.comparingInt(Node::id))
            .toList();
    return brokers;
  }

  /**
   * Returns the partitions of those given topics that exist, or of all topics if {@code topics} is
   * null. The result has no information on reassignments.
   */
  public SortedMap<TopicPartition, PartitionFacts> partitions(@Nullable Collection<String> topics)
      throws IOException {
    MetadataRequestData request = metadataRequest(topics);
    SortedMap<TopicPartition, PartitionFacts> partitions =
        new TreeMap<>(
            Comparator.comparing(TopicPartition::topic)
                .thenComparingInt(TopicPartition::partition));
    for (var topic : ((MetadataResponseData) any(request, TIMEOUT_MS)).topics()) {
      for (var one : topic.partitions()) {
        partitions.put(
            new TopicPartition(topic.name(), one.partitionIndex()),
            new PartitionFacts(
                one.partitionIndex(),
                one.leaderId(),
                one.leaderEpoch(),
                one.replicaNodes(),
                one.isrNodes(),
                List.of()));
      }
    }
    return partitions;
  }

  /** Requests these topics, or all if null, without creating any. */
  public static MetadataRequestData metadataRequest(@Nullable Collection<String> topics) {
    return new MetadataRequestData()
        .setAllowAutoTopicCreation(false)
        .setTopics(
            topics == null
                ? null
                : topics.stream()
                    .distinct()
                    .map(name -> new MetadataRequestData.MetadataRequestTopic().setName(name))
                    .toList());
  }

  /** Returns the effective configs by resource name, without topics that were deleted meanwhile. */
  public Map<String, Map<String, String>> configs(
      Node broker, ConfigResource.Type type, Collection<String> names, List<String> keys)
      throws IOException {
    var request = new DescribeConfigsRequestData();
    names.forEach(name ->
        request
            .resources()
            .add(
                new DescribeConfigsRequestData.DescribeConfigsResource()
                    .setResourceType(type.id())
                    .setResourceName(name)
                    .setConfigurationKeys(keys)));
    Map<String, Map<String, String>> configs = new HashMap<>();
    for (var result : ((DescribeConfigsResponseData) call(broker, request, TIMEOUT_MS)).results()) {
      if (result.errorCode() != Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
        if (result.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
          throw new TopicAuthorizationException(Set.of(result.resourceName()));
        }
        check(
            "DescribeConfigs for " + result.resourceName(),
            result.errorCode(),
            result.errorMessage());
        configs.put(
            result.resourceName(),
            result.configs().stream()
                .filter(one -> one.value() != null)
                .collect(Collectors.toMap(one -> one.name(), one -> one.value())));
      }
    }
    return configs;
  }

  private NodeApiVersions versions(Node broker) throws IOException {
    NodeApiVersions known = versions.get(broker);
    if (known == null) {
      var request =
          new ApiVersionsRequestData()
              .setClientSoftwareName("tidemark-cli")
              .setClientSoftwareVersion("1");
      // Try ApiVersions v4 first, since earlier versions omit features with a minimum level of 0,
      // such as tidemark.version.
      var response =
          (ApiVersionsResponseData)
              caller.call(broker.host(), broker.port(), request, 4, TIMEOUT_MS);
      if (response.errorCode() == Errors.UNSUPPORTED_VERSION.code()) {
        response =
            (ApiVersionsResponseData)
                caller.call(broker.host(), broker.port(), request, 0, TIMEOUT_MS);
      }
      check("ApiVersions", response.errorCode(), null);
      known = new NodeApiVersions(response.apiKeys(), response.supportedFeatures());
      versions.put(broker, known);
    }
    return known;
  }
}
