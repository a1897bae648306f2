package dev.tidemark.sim;

import dev.tidemark.config.ConfigDefinition;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.metadata.EffectiveTopicConfig;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.TidemarkTopicKeys;
import dev.tidemark.sim.load.LinkedSite;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The features that no seed uses, with the reasons. Every other feature must be drawn by some seed.
 */
final class NotDrawn {
  private static final Map<String, String> REASONS =
      Map.ofEntries(
          Map.entry(
              "SaslHandshake SaslAuthenticate tidemark\\.(http|ssl|sasl)\\..*",
              "The simulated network has no TLS, SASL or HTTP"),
          Map.entry(
              "StreamsGroupTopologyDescriptionUpdate \\w*DelegationToken \\w*Telemetry\\w* UnregisterController ControllerRegistration LeaderAndIsr StopReplica UpdateMetadata ControlledShutdown",
              "Tidemark does not serve it, or only rejects it"),
          Map.entry(
              "Describe(Groups|Acls) (Share|Streams)GroupDescribe ListConfigResources",
              "It changes nothing, and no model predicts its response"),
          Map.entry(
              "JoinGroup SyncGroup Heartbeat LeaveGroup DeleteGroups OffsetDelete",
              "The only group uses the consumer protocol, and its model assumes that offsets stay"),
          Map.entry(
              "(Alter|Delete)ShareGroupOffsets DeleteShareGroupState",
              "The model of a share group assumes that its state stays; ShareGroupTest covers them"),
          Map.entry(
              "tidemark.link.config.dir",
              "The simulator gives each process its links' addresses itself"),
          Map.entry(
              "tidemark.link.*[.](topics|groups|sync.interval.ms)",
              "They configure the copying of topics and offsets, which needs an admin client"),
          Map.entry(
              "tidemark.clock.skew.max.ms",
              "Clock jumps test its default; 0 gives up a promise that is checked"),
          Map.entry("tidemark.(form|join|replace)", "The server reads them before the core starts"),
          Map.entry(
              "tidemark.restore",
              "RestoreFailovers sets it on a cluster of its own, whose configs are not counted"),
          Map.entry(
              "tidemark.schemas.(listener|managed)",
              "ConditionalWriters sets them on a cluster of its own, whose configs are not counted"),
          Map.entry(
              "(tidemark\\.)?remote\\..* local\\.retention\\..*",
              "Only a cluster with a bucket has them: that of TieredHistory, whose configs are not counted"),
          Map.entry("tidemark.single.machine", "Only doctor reads it"),
          Map.entry("tidemark.data.shards", "The simulator gives each process its shards itself"),
          Map.entry(
              "compression\\..*\\.level",
              "It changes only the bytes of a batch that the broker compresses"));

  private NotDrawn() {}

  /**
   * The APIs, topic configs and {@code tidemark.*} keys that are unused and have no reason listed.
   */
  static List<String> withoutReason(Coverage coverage) {
    Set<String> used = used(coverage);
    return all()
        .filter(name -> !used.contains(name) && patterns().noneMatch(name::matches))
        .toList();
  }

  /** The listed names and patterns that match something in use, or nothing at all. */
  static List<String> outdated(Coverage coverage) {
    Set<String> used = used(coverage);
    return patterns()
        .filter(pattern ->
            all().noneMatch(name -> name.matches(pattern))
                || used.stream().anyMatch(name -> name.matches(pattern)))
        .toList();
  }

  private static Stream<String> patterns() {
    return REASONS.keySet().stream().flatMap(patterns -> Stream.of(patterns.split(" ")));
  }

  private static Set<String> used(Coverage coverage) {
    return Stream.concat(coverage.apis().stream().map(api -> api.name), coverage.configs().stream())
        .collect(Collectors.toSet());
  }

  private static Stream<String> all() {
    return Stream.of(
            Stream.of(ApiKeys.values()).map(api -> api.name),
            EffectiveTopicConfig.keys().stream(),
            TidemarkTopicKeys.names().stream(),
            LinkConfig.keys(LinkedSite.LINK).stream(),
            SupportedConfigs.all().stream()
                .map(ConfigDefinition::name)
                .filter(name -> name.startsWith("tidemark.")))
        .flatMap(names -> names);
  }
}
