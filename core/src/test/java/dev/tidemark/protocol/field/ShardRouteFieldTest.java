package dev.tidemark.protocol.field;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.shard.ShardPlacement;
import org.apache.kafka.common.message.FetchRequestData;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShardRouteFieldTest {
  @ParameterizedTest
  @CsvSource({"1, 1, false", "2, 1, true", "1, 2, true", "3, 2, true"})
  void theFieldIsSentOnlyIfABrokerHasSeveralShards(
      int followerShards, int leaderShards, boolean isSent) {
    ShardRouteField route =
        new ShardRouteField(
            new ShardPlacement(followerShards).share(0), new ShardPlacement(leaderShards).share(0));
    FetchRequestData request = new FetchRequestData();

    route.addTo(request);

    assertThat(PrivateField.SHARD_ROUTE.isIn(request)).isEqualTo(isSent);
    assertThat(ShardRouteField.of(request)).isEqualTo(route);
  }
}
