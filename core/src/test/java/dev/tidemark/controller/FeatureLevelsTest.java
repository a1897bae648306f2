package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.CommitConfig;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData.FeatureUpdateKey;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class FeatureLevelsTest {
  private static final byte UPGRADE = 1;
  private static final byte SAFE_DOWNGRADE = 2;

  private final ControlledCluster cluster = new ControlledCluster();

  private Errors update(String feature, int level, byte type) {
    UpdateFeaturesRequestData request = new UpdateFeaturesRequestData();
    request
        .featureUpdates()
        .add(
            new FeatureUpdateKey()
                .setFeature(feature)
                .setMaxVersionLevel((short) level)
                .setUpgradeType(type));
    CapturedReply<UpdateFeaturesResponseData> answer = new CapturedReply<>();
    cluster.controller.updateFeatures(request, (short) 2, answer);
    return Errors.forCode(answer.get().errorCode());
  }

  @Test
  void a_level_that_a_registered_broker_does_not_support_is_not_finalized() {
    assertThat(update("group.version", 0, SAFE_DOWNGRADE)).isEqualTo(Errors.NONE);
    cluster.join(1);
    BrokerRegistrationRequestData old = cluster.registration(2);
    Objects.requireNonNull(old.features().find("group.version")).setMaxSupportedVersion((short) 0);
    cluster.register(old).get();

    assertThat(update("group.version", 1, UPGRADE)).isEqualTo(Errors.INVALID_UPDATE_VERSION);

    cluster.controller.unregisterBroker(2, new CapturedReply<>());
    assertThat(update("group.version", 1, UPGRADE)).isEqualTo(Errors.NONE);
  }

  @Test
  void topic_configs_need_their_features_and_keep_them_from_being_lowered() {
    List.of(1, 2, 3).forEach(cluster::join);
    cluster.create("t", 1, 2, 3);
    Map<String, Integer> needed =
        Map.of("tidemark.version", 2, "eligible.leader.replicas.version", 1);
    needed.forEach((feature, level) -> {
      assertThat(update(feature, level - 1, SAFE_DOWNGRADE)).isEqualTo(Errors.NONE);
      assertThat(setSlack()).isEqualTo(Errors.INVALID_CONFIG);
      assertThat(update(feature, level, UPGRADE)).isEqualTo(Errors.NONE);
    });
    assertThat(setSlack()).isEqualTo(Errors.NONE);
    needed.forEach((feature, level) ->
        assertThat(update(feature, level - 1, SAFE_DOWNGRADE))
            .isEqualTo(Errors.INVALID_UPDATE_VERSION));
  }

  private Errors setSlack() {
    return cluster.setConfig(ConfigResource.Type.TOPIC, "t", CommitConfig.SLACK, "1");
  }
}
