package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.controller.election.PartitionIndex;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.junit.jupiter.api.Test;

class SnapshotIndexTest {
  private static final Uuid ID = new Uuid(7, 7);

  private final PartitionIndex index = new PartitionIndex();
  private MetadataImage image = MetadataImage.EMPTY;

  private void loadSnapshot(int leader, int replica) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
    delta.replay(new TopicRecord().setName("t").setTopicId(ID));
    delta.replay(
        new PartitionRecord()
            .setTopicId(ID)
            .setPartitionId(0)
            .setLeader(leader)
            .setReplicas(List.of(replica))
            .setIsr(List.of(replica)));
    delta.finishSnapshot();
    image = delta.apply(MetadataProvenance.EMPTY);
    index.onMetadataUpdate(delta);
  }

  @Test
  void aSnapshotReplacesWhatTheIndexKnewOfAPartition() {
    loadSnapshot(-1, 1);
    loadSnapshot(1, 1);
    assertThat(index.leaderless()).isEmpty();

    loadSnapshot(2, 2);

    assertThat(index.of(1)).isEmpty();
    assertThat(index.leaderships(1)).isZero();
    assertThat(index.leaderships(2)).isOne();
  }
}
