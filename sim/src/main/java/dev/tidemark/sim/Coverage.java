package dev.tidemark.sim;

import dev.tidemark.protocol.ReceivedRequest;
import dev.tidemark.virtual.SentFrame;
import java.util.Collection;
import java.util.EnumSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The features, APIs and configs that runs have used. APIs and topic configs are taken from the
 * requests on the network, so only those that were really sent are listed.
 */
public final class Coverage implements Consumer<SentFrame> {
  private final Set<Feature> features = EnumSet.noneOf(Feature.class);
  private final Set<ApiKeys> apis = EnumSet.noneOf(ApiKeys.class);
  private final SortedSet<String> configs = new TreeSet<>();

  /** Records the feature if it is enabled, and returns {@code isOn}. */
  boolean addIf(Feature feature, boolean isOn) {
    if (isOn) {
      features.add(feature);
    }
    return isOn;
  }

  void addNodeConfigs(Collection<String> keys) {
    configs.addAll(keys);
  }

  void add(Coverage other) {
    features.addAll(other.features);
    apis.addAll(other.apis);
    configs.addAll(other.configs);
  }

  @Override
  public void accept(SentFrame frame) {
    ApiKeys api = frame.requestedApi();
    if (api == null) {
      return;
    }
    apis.add(api);
    if (api == ApiKeys.CREATE_TOPICS || api == ApiKeys.INCREMENTAL_ALTER_CONFIGS) {
      ApiMessage request = ReceivedRequest.parse(frame.payload()).body().data();
      if (request instanceof CreateTopicsRequestData creation) {
        creation.topics().forEach(topic -> topic.configs().forEach(one -> configs.add(one.name())));
      } else if (request instanceof IncrementalAlterConfigsRequestData change) {
        change
            .resources()
            .forEach(resource -> resource.configs().forEach(one -> configs.add(one.name())));
      }
    }
  }

  public Set<Feature> features() {
    return features;
  }

  /** The APIs for which a client or a node sent a request. */
  public Set<ApiKeys> apis() {
    return apis;
  }

  /** The node and topic configs that were set. */
  public Set<String> configs() {
    return configs;
  }
}
