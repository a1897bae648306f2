package dev.tidemark.server.link;

import static dev.tidemark.server.link.Calls.await;

import dev.tidemark.metadata.LinkConfig;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.jspecify.annotations.Nullable;

/** The topics of one source that were deleted here after their promotion, through any link. */
public final class DeletedTopics {
  private final Map<String, String> defaults = new HashMap<>();
  private final List<String> links;

  /** Reads the cluster's default broker configs. */
  public DeletedTopics(Admin local, String sourceClusterId)
      throws IOException, InterruptedException {
    var request = List.of(new ConfigResource(ConfigResource.Type.BROKER, ""));
    try {
      for (Config config :
          await("read the links of " + TopicSync.LOCAL, local.describeConfigs(request).all())
              .values()) {
        // A broker of 0.2.0 hides the value of a key that it does not know.
        config
            .entries()
            .forEach(one ->
                defaults.put(
                    one.name(),
                    Objects.requireNonNullElse(one.value(), Uuid.ZERO_UUID.toString())));
      }
    } catch (IOException e) {
      // A broker without this right must still create mirrors.
      if (!(e.getCause() instanceof AuthorizationException)) {
        throw e;
      }
    }
    links =
        LinkConfig.all(defaults).values().stream()
            .filter(link -> link.clusterId().equals(sourceClusterId))
            .map(LinkConfig::name)
            .toList();
  }

  private Stream<String> keysOf(String topic) {
    return links.stream()
        .map(link -> LinkConfig.key(link, LinkConfig.DELETED + topic))
        .filter(defaults::containsKey);
  }

  public boolean contains(String topic) {
    return keysOf(topic).findAny().isPresent();
  }

  /** The config that excludes this very topic of the source; null if none does. */
  @Nullable String keyOf(TopicFacts original) {
    List<String> ids = List.of(original.id().toString(), Uuid.ZERO_UUID.toString());
    return keysOf(original.name())
        .filter(key -> ids.contains(defaults.get(key)))
        .findFirst()
        .orElse(null);
  }
}
