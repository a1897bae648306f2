package dev.tidemark.server.contract;

import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.protocol.TopicLink;
import java.util.List;

/** The four guarantees of a mirror, which refer to its source. */
final class MirrorContract {
  private MirrorContract() {}

  /** {@code writable} is what the topic will promise once it is promoted. */
  static Contract of(
      String topic,
      TopicRules rules,
      List<Contract.Durability> writable,
      WithoutQuorum withoutQuorum,
      List<PartitionFacts> partitions,
      List<Finding> warnings) {
    String config =
        "%s=%s, %s=mirror".formatted(TopicLink.NAME, rules.link().name(), TopicLink.STATE);
    long boundMs = rules.maxStalenessMs();
    return new Contract(
        topic,
        writable.stream()
            .map(one ->
                new Contract.Durability(
                    one.acks(),
                    one.brokerLosses(),
                    one.survivesPowerLoss(),
                    "takes no writes; once promoted: " + one.statement(),
                    one.enforcedBy(),
                    "The source acknowledges without waiting for the mirror, so a forced promotion loses the lag."))
            .toList(),
        new Contract.Promise(
            false, "the source's offsets and order; truncates when the source does", config),
        new Contract.Promise(
            boundMs >= 0,
            (boundMs < 0
                    ? "no bound"
                    : "fetches are at most " + boundMs + " ms behind the source's leader")
                + "; a Kafka leader has no lease and may be deposed",
            ReadConfig.MAX_STALENESS_MS + "=" + boundMs),
        new Contract.Promise(
            true, "only the source takes writes, unless a promotion is forced", config),
        withoutQuorum,
        boundMs,
        partitions.stream().mapToInt(rules::copiesNow).min().orElseThrow(),
        warnings);
  }
}
