package dev.tidemark.server.declared;

import dev.tidemark.server.declared.ClusterReader.ExistingTopic;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.requests.DescribeClientQuotasResponse;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/**
 * What one broker has applied, for which the admin client has no call. It serves only to see
 * whether changes have arrived: it knows no other topics than the changed ones, and nothing of
 * moves, links or permissions.
 */
final class BrokerView implements ClusterView {
  private static final int TIMEOUT_MS = 10_000;

  private final ClusterCalls calls;
  private final Node broker;
  private final Set<String> changedTopics;
  private final Map<String, Integer> partitionCounts = new HashMap<>();

  BrokerView(ClusterCalls calls, Node broker, Set<String> changedTopics) {
    this.calls = calls;
    this.broker = broker;
    this.changedTopics = changedTopics;
  }

  @Override
  public Set<String> topicNames() throws DeclarationException {
    partitionCounts.clear();
    var response = (MetadataResponseData) call(ClusterCalls.metadataRequest(changedTopics));
    for (var topic : response.topics()) {
      if (exists(topic.errorCode())) {
        partitionCounts.put(topic.name(), topic.partitions().size());
      }
    }
    return new HashSet<>(partitionCounts.keySet());
  }

  @Override
  public Map<String, ExistingTopic> topics(Collection<String> names) throws DeclarationException {
    Map<String, ExistingTopic> topics = new HashMap<>();
    for (var batch : AdminCalls.batches(names, name -> 5)) {
      var request = new DescribeConfigsRequestData();
      for (String name : batch) {
        request
            .resources()
            .add(
                new DescribeConfigsResource()
                    .setResourceType(ConfigResource.Type.TOPIC.id())
                    .setResourceName(name)
                    .setConfigurationKeys(null));
      }
      for (var result : ((DescribeConfigsResponseData) call(request)).results()) {
        if (exists(result.errorCode())) {
          topics.put(result.resourceName(), topic(result));
        }
      }
    }
    return topics;
  }

  private ExistingTopic topic(DescribeConfigsResponseData.DescribeConfigsResult result) {
    Map<String, String> own = new HashMap<>();
    Map<String, String> effective = new HashMap<>();
    for (var config : result.configs()) {
      if (config.value() != null) {
        effective.put(config.name(), config.value());
        if (config.configSource() == ConfigSource.TOPIC_CONFIG.id()) {
          own.put(config.name(), config.value());
        }
      }
    }
    int partitions = Objects.requireNonNull(partitionCounts.get(result.resourceName()));
    return new ExistingTopic(partitions, 1, ClusterReader.declarable(own), effective, false, true);
  }

  @Override
  public Map<String, Map<ScramMechanism, Integer>> users() throws DeclarationException {
    var response =
        (DescribeUserScramCredentialsResponseData)
            call(new DescribeUserScramCredentialsRequestData().setUsers(null));
    check(response.errorCode());
    Map<String, Map<ScramMechanism, Integer>> users = new HashMap<>();
    for (var user : response.results()) {
      Map<ScramMechanism, Integer> credentials = new EnumMap<>(ScramMechanism.class);
      user.credentialInfos()
          .forEach(
              one -> credentials.put(ScramMechanism.fromType(one.mechanism()), one.iterations()));
      users.put(user.user(), credentials);
    }
    return users;
  }

  @Override
  public Set<AclBinding> acls() throws DeclarationException {
    var response =
        (DescribeAclsResponseData)
            call(new DescribeAclsRequest.Builder(AclBindingFilter.ANY).build().data());
    check(response.errorCode());
    return new HashSet<>(DescribeAclsResponse.aclBindings(response.resources()));
  }

  @Override
  public Map<ClientQuotaEntity, Map<String, Double>> quotas()
      throws DeclarationException, InterruptedException {
    var response = (DescribeClientQuotasResponseData) call(new DescribeClientQuotasRequestData());
    var quotas = new KafkaFutureImpl<Map<ClientQuotaEntity, Map<String, Double>>>();
    new DescribeClientQuotasResponse(response).complete(quotas);
    return AdminCalls.await(quotas, "list the quotas");
  }

  private boolean exists(short errorCode) throws DeclarationException {
    if (errorCode == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
      return false;
    }
    check(errorCode);
    return true;
  }

  private void check(short errorCode) throws DeclarationException {
    Errors error = Errors.forCode(errorCode);
    if (error != Errors.NONE) {
      throw new DeclarationException(
          "broker " + broker.id() + " responds with " + error, error.exception());
    }
  }

  private ApiMessage call(ApiMessage request) throws DeclarationException {
    try {
      return calls.call(broker, request, TIMEOUT_MS);
    } catch (IOException e) {
      throw new DeclarationException(
          "broker " + broker.id() + " does not respond: " + ClusterCalls.reason(e), e);
    }
  }
}
