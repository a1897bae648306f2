package dev.tidemark.sim;

import dev.tidemark.config.ConfigDefinition;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.EffectiveTopicConfig;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The features that no seed uses, with the reasons. Every other feature must be drawn by some seed.
 */
final class NotDrawn {
  private static final Map<String, String> REASONS =
      Map.ofEntries(
          Map.entry(
              "ApiVersions SaslHandshake SaslAuthenticate tidemark\\.(http|ssl|sasl)\\..*",
              "The simulated network has no TLS, SASL or HTTP, and its clients know the versions"),
          Map.entry(
              "StreamsGroupTopologyDescriptionUpdate \\w*DelegationToken \\w*Telemetry\\w* UnregisterController ControllerRegistration LeaderAndIsr StopReplica UpdateMetadata ControlledShutdown",
              "Tidemark does not serve it, or only rejects it"),
          Map.entry(
              "Describe(Groups|Acls|Quorum) (Share|Streams)GroupDescribe ListConfigResources",
              "It changes nothing, and no model predicts its response"),
          Map.entry(
              "JoinGroup SyncGroup Heartbeat LeaveGroup DeleteGroups OffsetDelete",
              "The only group uses the consumer protocol, and its model assumes that offsets stay"),
          Map.entry(
              "(Alter|Delete)ShareGroupOffsets DeleteShareGroupState",
              "The model of a share group assumes that its state stays; ShareGroupTest covers them"),
          Map.entry("UpdateRaftVoter", "The checkers assume fixed nodes and addresses"),
          Map.entry("tidemark.leader.lease", "Off, it gives up a promise that is checked"),
          Map.entry(
              "tidemark.link.config.dir",
              "The simulator gives each process its links' addresses itself"),
          Map.entry("tidemark.data.shards", "The simulator gives each process its shards itself"),
          Map.entry(
              "segment.bytes",
              "internal.segment.bytes sets the same, without the minimum of 1 MiB"),
          Map.entry(
              "compression\\..*\\.level",
              "It changes only the bytes of a batch that the broker compresses"));

  private NotDrawn() {}

  /**
   * The APIs, topic configs and {@code tidemark.*} keys that are unused and have no reason listed.
   */
  static List<String> withoutReason(Coverage reach) {
    Stream<String> apis =
        Stream.of(ApiKeys.values()).filter(api -> !reach.apis().contains(api)).map(api -> api.name);
    Stream<String> configs =
        Stream.of(
                EffectiveTopicConfig.keys().stream(),
                Stream.of(CommitConfig.SLACK),
                SupportedConfigs.all().stream()
                    .map(ConfigDefinition::name)
                    .filter(name -> name.startsWith("tidemark.")))
            .flatMap(keys -> keys)
            .filter(key -> !reach.configs().contains(key));
    return Stream.concat(apis, configs)
        .filter(
            name ->
                REASONS.keySet().stream()
                    .noneMatch(patterns -> name.matches(patterns.replace(' ', '|'))))
        .toList();
  }
}
