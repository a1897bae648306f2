package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.link.MirrorProblem;
import java.io.IOException;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Links whose source, mirror or both are tiered. */
class TieredMirrorTest extends TieredFixture {
  private static final String[] LOSSY = {
    "unclean.leader.election.enable", "true", "min.insync.replicas", "1"
  };

  private LinkedClusters linked;

  @BeforeEach
  void link() throws IOException {
    linked = new LinkedClusters(BUCKET);
    cluster = linked.mirror;
  }

  @Test
  void aMirrorCopiesTheSourcesHistoryAndFollowsItsDeletions() {
    linked.source.create(T, ALL, tiered());
    write(linked.source, 0, 100);
    linked.createMirror(T, tiered());
    cluster.runForMs(2 * SETTLE_MS);
    assertThat(localStart(cluster)).isGreaterThan(80);
    assertThat(readFrom(cluster, 0)).isEqualTo(values(0, 100));

    assertThat(deleteBelow(linked.source, 50)).isEqualTo(Errors.NONE);
    cluster.runForMs(SETTLE_MS);

    assertThat(markIn(cluster).startOffset()).isEqualTo(50);
    assertThat(objectKeys()).allMatch(key -> objectOf(key).endOffset() > 50);
    LinkedClusters.setState(cluster, T, "writable");
    write(cluster, 100, 0);
    assertThat(fetch(cluster, 50).values()).startsWith("v50");
  }

  @Test
  void aMirrorStartsWhereItsSourceDoes() {
    linked.source.create(T, ALL);
    write(linked.source, 0, 30);
    linked.createMirror(T, tiered());
    cluster.runForMs(SETTLE_MS);
    linked.cut();
    write(linked.source, 30, 90);
    assertThat(deleteBelow(linked.source, 60)).isEqualTo(Errors.NONE);

    cluster.heal();
    cluster.runForMs(60_000);

    assertThat(markIn(cluster).startOffset()).isEqualTo(60);
    assertThat(localStart(cluster)).isGreaterThan(100);
    assertThat(readFrom(cluster, 60)).isEqualTo(values(60, 60));
  }

  @Test
  void aMirrorLowersItsMarkBeforeItTruncates() {
    loseAtTheSource(tiered("local.retention.bytes", "-2"));
    write(linked.source, 1_000, 80);
    assertThat(configure("local.retention.bytes", "1")).isEqualTo(Errors.NONE);
    cluster.runForMs(30_000);

    assertThat(localStart(cluster)).isGreaterThan(80);
    assertThat(readFrom(cluster, 0))
        .isEqualTo(Stream.concat(values(0, 20).stream(), values(1_000, 80).stream()).toList());
  }

  @Test
  void aMirrorStopsIfOnlyItsBucketHasWhatTheSourceHasLost() {
    loseAtTheSource(tiered());

    assertThat(linked.awaitProblem(T, MirrorProblem.Kind.DIVERGED).message()).contains("bucket");
    assertThat(readFrom(cluster, 0)).isEqualTo(values(0, 100));
  }

  private void loseAtTheSource(String[] mirrorConfigs) {
    linked.source.create(T, ALL, LOSSY);
    linked.createMirror(T, mirrorConfigs);
    write(linked.source, 0, 20);
    LinkedClusters.leaveFirstBrokerAlone(linked.source, T);
    write(linked.source, 20, 80);
    assertThat(markIn(cluster).endOffset()).isGreaterThan(60);
    LinkedClusters.electSecondBrokerUncleanly(linked.source, T);
  }
}
