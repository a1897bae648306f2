package dev.tidemark.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.junit.jupiter.api.Test;

class MetadataViewTest {
  @Test
  void aFailingListenerIsReportedWithTheOffset() {
    MetadataView view = new MetadataView();
    view.addListener((delta, image) -> {
      throw new IllegalStateException("for this test");
    });
    assertThatThrownBy(() ->
            view.publish(
                new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build(),
                MetadataImage.EMPTY))
        .isInstanceOf(MetadataApplyException.class)
        .hasMessageContaining("failed to apply the metadata up to offset -1")
        .hasMessageContaining("for this test");
  }

  @Test
  void aListenerThatIsAddedDuringAnUpdateGetsOnlyLaterOnes() {
    MetadataView view = new MetadataView();
    List<Long> offsets = new ArrayList<>();
    view.addListener((delta, image) -> {
      if (image.offset() == 0) {
        view.addListener((laterDelta, later) -> offsets.add(later.offset()));
      }
    });

    change(view, new TopicRecord().setName("a").setTopicId(new Uuid(1, 1)));
    change(view, new TopicRecord().setName("b").setTopicId(new Uuid(1, 2)));

    assertThat(offsets).containsExactly(1L);
  }

  @Test
  void aChangeIsRejectedIfTheOneBeforeItWasNotApplied() {
    MetadataView current = new MetadataView();
    change(current, new TopicRecord().setName("missed").setTopicId(new Uuid(1, 1)));
    MetadataView behind = new MetadataView();
    current.addListener(behind::publish);

    assertThatThrownBy(
            () -> change(current, new TopicRecord().setName("next").setTopicId(new Uuid(1, 2))))
        .rootCause()
        .isInstanceOf(MetadataApplyException.class)
        .hasMessageContaining("after offset 0");
    assertThat(behind.image().offset()).isEqualTo(-1);
  }

  @Test
  void topicDeletionsAreRememberedUntilTheLogsAreOpened() {
    MetadataView view = new MetadataView();
    Uuid before = new Uuid(1, 1);
    view.setDeletedBefore(Set.of(before));
    view.keepDeletions();
    Uuid topic = new Uuid(1, 2);
    change(view, new TopicRecord().setName("t").setTopicId(topic));
    change(view, new TopicRecord().setName("kept").setTopicId(new Uuid(1, 3)));
    change(view, new RemoveTopicRecord().setTopicId(topic));

    assertThat(view.takeDeletions()).containsExactlyInAnyOrder(before, topic);
    assertThat(view.takeDeletions()).isEmpty();
  }

  private static void change(MetadataView view, ApiMessage record) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(view.image()).build();
    delta.replay(record);
    view.publish(delta, delta.apply(new MetadataProvenance(view.image().offset() + 1, 1, 0, true)));
  }

  /** Heartbeats report the view's offset until the node has stopped, and elections rely on it. */
  @Test
  void aChangeThatFailedDoesNotCountAsApplied() {
    MetadataView view = new MetadataView();
    change(view, new TopicRecord().setName("t").setTopicId(new Uuid(1, 1)));
    view.addListener((delta, image) -> {
      throw new IllegalStateException("for this test");
    });

    assertThatThrownBy(() -> change(view, new RemoveTopicRecord().setTopicId(new Uuid(1, 1))))
        .isInstanceOf(MetadataApplyException.class);

    assertThat(view.image().offset()).isZero();
  }

  @Test
  void anErrorDoesNotCountAsAppliedEitherAndAStackOverflowStopsTheNode() {
    for (Error error : List.of(new NoClassDefFoundError(), new StackOverflowError())) {
      MetadataView view = new MetadataView();
      view.addListener((delta, image) -> {
        throw error;
      });

      assertThatThrownBy(
              () -> change(view, new TopicRecord().setName("t").setTopicId(new Uuid(1, 1))))
          .isInstanceOf(
              error instanceof StackOverflowError ? MetadataApplyException.class : Error.class);

      assertThat(view.image().offset()).isEqualTo(-1);
    }
  }
}
