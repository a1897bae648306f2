package dev.tidemark.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.tidemark.metadata.MetadataView;
import dev.tidemark.shard.WaitLimit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AutoTopicCreationTest {
  @Test
  void aTopicIsRequestedAgainAfterChoosingItsLayoutHasThrown() {
    List<String> requested = new ArrayList<>();
    AutoTopicCreation creation =
        new AutoTopicCreation(
            (request, reply) -> request.topics().forEach(topic -> requested.add(topic.name())),
            (onAvailable, onUnavailable) -> onAvailable.run(),
            new MetadataView(),
            Map.of(),
            WaitLimit.NONE);

    assertThatIllegalStateException()
        .isThrownBy(() ->
            creation.create(
                List.of("a"),
                name -> {
                  throw new IllegalStateException("a bug");
                },
                () -> {}));
    creation.create(List.of("a"), () -> {});

    assertThat(requested).containsExactly("a");
  }
}
