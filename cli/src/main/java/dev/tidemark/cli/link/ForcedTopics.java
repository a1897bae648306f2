package dev.tidemark.cli.link;

import dev.tidemark.cli.common.FailureText;
import dev.tidemark.metadata.LinkConfig;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;

/**
 * Remembers the topics whose group offsets were not compared since a forced promotion. In those, a
 * missing offset may never have been copied. In others, it was deleted or has expired here.
 */
record ForcedTopics(Site local, String link) {
  private static final int MAX_TOPICS_PER_REQUEST = 5_000;

  Set<String> among(Collection<String> topics) throws IOException, InterruptedException {
    Map<String, String> defaults = local.defaults();
    return topics.stream()
        .filter(topic -> defaults.containsKey(keyOf(topic)))
        .collect(Collectors.toSet());
  }

  /** A controller of 0.2.0 rejects the configs, which must not stop a failover. */
  void add(List<String> topics, Changes changes) throws InterruptedException {
    try {
      alter(topics, AlterConfigOp.OpType.SET);
    } catch (IOException e) {
      changes.note(FailureText.of(e));
    }
  }

  void remove(Set<String> topics) throws IOException, InterruptedException {
    alter(List.copyOf(topics), AlterConfigOp.OpType.DELETE);
  }

  private void alter(List<String> topics, AlterConfigOp.OpType type)
      throws IOException, InterruptedException {
    for (int start = 0; start < topics.size(); start += MAX_TOPICS_PER_REQUEST) {
      local.alter(
          Map.of(
              Site.DEFAULTS,
              topics.stream()
                  .skip(start)
                  .limit(MAX_TOPICS_PER_REQUEST)
                  .map(topic -> new AlterConfigOp(new ConfigEntry(keyOf(topic), "true"), type))
                  .toList()),
          "record which promotions were forced");
    }
  }

  private String keyOf(String topic) {
    return LinkConfig.key(link, LinkConfig.FORCED + topic);
  }
}
