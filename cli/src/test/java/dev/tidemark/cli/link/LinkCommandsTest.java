package dev.tidemark.cli.link;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.health.PrintedRemedies;
import dev.tidemark.client.Consistency;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Token;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.link.TopicSync;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The link commands between two nodes in this JVM. */
@Tag("slow")
@Tag("links")
class LinkCommandsTest {
  @TempDir Path dir;
  private LinkedNode old;
  private LinkedNode next;

  @BeforeEach
  void start() throws Exception {
    old = new LinkedNode(dir.resolve("old"));
    next = new LinkedNode(dir.resolve("next"));
    old.create("t", Map.of("retention.ms", "86400001"));
    old.produce("t", "a", "b", "c").requireSuccess();
  }

  @AfterEach
  void stop() throws Exception {
    next.close();
    old.close();
  }

  private String describe() {
    return next.run("link describe l").requireSuccess().out();
  }

  @Test
  void topicsConfigsPartitionsAndOffsetsFollow() throws Exception {
    old.commit("g", "t", 2);
    next.link(old);
    next.awaitCaughtUp();

    assertThat(next.values("t")).containsExactly("a", "b", "c");
    assertThat(next.run("topic describe t").out()).contains("86400001");
    Await.until("the offset", () -> next.committed("g", "t") == 2);
    assertThat(next.produce("t", "x").err()).contains("mirror");
    assertThat(next.run("contract t").out()).contains("only the source takes writes");

    old.commit("g", "t", 1);
    old.run("topic alter t --partitions 2").requireSuccess();
    old.create("u", Map.of());
    Await.until("the rewound offset", () -> next.committed("g", "t") == 1);
    Await.until("three mirrors", () -> describe().split("copying", -1).length == 4);
    next.run("link delete l").requireRejected(ExitCodes.FAILURE, "still has mirrors");
  }

  @Test
  void aPlannedPromotionLosesNothingAndCanBeRepeated() throws Exception {
    next.link(old);
    next.awaitCaughtUp();
    assertThat(next.run("link promote l --dry-run", old).requireSuccess().out())
        .contains("Would fence t", "Would promote t");
    old.produce("t", "d").requireSuccess();
    old.commit("g", "t", 4);

    assertThat(next.run("link promote l", old).requireSuccess().out()).contains("Nothing was lost");

    assertThat(old.produce("t", "late").err()).contains("fenced");
    next.produce("t", "e").requireSuccess();
    assertThat(next.values("t")).containsExactly("a", "b", "c", "d", "e");
    assertThat(next.committed("g", "t")).isEqualTo(4);
    assertThat(next.run("link promote l --format json", old).requireSuccess().json().get("changes"))
        .isEmpty();
    next.run("link unfence l", old)
        .requireRejected(ExitCodes.FAILURE, "both clusters would take writes");
    next.run("link delete l").requireSuccess();
    assertThat(next.run("link list --format json").json().get("links")).isEmpty();
  }

  @Test
  void manyTopicsAndGroupsFollowInBatchesAndTurns() throws Exception {
    old.admin
        .createTopics(
            IntStream.range(0, 210)
                .mapToObj(index -> new NewTopic("t" + index, 1, (short) 1))
                .toList())
        .all()
        .get();
    for (int group = 0; group < 100; group++) {
      old.commit("g" + group, "t", 2);
    }
    next.writeLinkFile("l", old);
    next.run("link create l --topics .* --groups .* --sync-interval 2s", old).requireSuccess();
    Await.until("the offsets", () -> next.committed("g99", "t") == 2);
    for (String topic : List.of("t0", "t1")) {
      old.admin
          .incrementalAlterConfigs(
              Map.of(
                  TopicFacts.resource(topic),
                  TopicSync.setting(Map.of("retention.ms", "86400002"))))
          .all()
          .get();
      Await.until(
          "the config", () -> next.run("topic describe " + topic).out().contains("86400002"));
    }
    next.run("link alter l --sync-interval 1h").requireSuccess();
    for (int group = 0; group < 100; group++) {
      old.commit("g" + group, "t", 3);
    }

    next.run("link promote l", old).requireSuccess();
    for (int group = 0; group < 100; group++) {
      assertThat(next.committed("g" + group, "t")).isEqualTo(3);
    }
  }

  @Test
  void aPromotionThatTimesOutLiftsItsFence() throws Exception {
    next.link(old);
    next.awaitCaughtUp();
    try (var first = old.transactional("first");
        var second = old.transactional("second")) {
      // Brief transactions pass the checks. They overlap, so the fence leaves one open.
      var writing =
          ClusterCalls.async(() -> {
            first.beginTransaction();
            for (int turn = 0; ; turn++) {
              var producer = turn % 2 == 0 ? second : first;
              producer.beginTransaction();
              producer.send(new ProducerRecord<>("t", "x")).get();
              (turn % 2 == 0 ? first : second).commitTransaction();
            }
          });

      next.run("link promote l --timeout 5s", old)
          .requireRejected(ExitCodes.FAILURE, "timed out", "the source takes writes again");

      assertThat(writing).isCompletedExceptionally();
    }
    old.produce("t", "f").requireSuccess();
  }

  @Test
  void aForcedPromotionIsReversedAndTheLostRecordsAreKept() throws Exception {
    next.link(old);
    next.awaitCaughtUp();
    old.kill();
    Await.until("the cause", () -> describe().contains("Cannot reach the source"));

    JsonNode report =
        next.run("link promote l --force --format json")
            .requireSuccess()
            .json()
            .get("partitions")
            .get(0);
    assertThat(report.get("endOffset").asLong()).isEqualTo(3);
    assertThat(report.get("completeUntilMsAgo").asLong()).isPositive();
    next.produce("t", "new").requireSuccess();

    old.start();
    old.produce("t", "lost-1", "lost-2").requireSuccess();
    old.commit("g", "t", 5);
    old.run("group reset-offsets crew --share --topic t --to latest").requireSuccess();
    next.run("link promote l", old)
        .requireRejected(ExitCodes.FAILURE, "the source has records in t-0");
    assertThat(old.produce("t", "late").err()).contains("fenced");
    next.run("link fence l", old).requireSuccess();
    old.link(next);
    JsonNode truncation =
        old.run("link reverse l --format json", next)
            .requireSuccess()
            .json()
            .get("partitions")
            .get(0);
    old.awaitCaughtUp();

    assertThat(truncation.get("lostOffsets").asLong()).isEqualTo(2);
    assertThat(old.values("t")).containsExactly("a", "b", "c", "new");
    assertThat(old.committed("g", "t")).isEqualTo(3);
    assertThat(old.run("consume t --share-group crew --max-messages 1 --timeout-ms 20000").out())
        .isEqualTo("new\n");
    assertThat(old.run("lost-tail list").out()).containsPattern("t\\W.*3");
    assertThat(old.run("link reverse l", next).requireSuccess().out())
        .contains("Nothing to change");

    old.run("link promote l", next).requireSuccess();
    next.run("link promote l", old).requireRejected(ExitCodes.FAILURE, "fenced here");
    old.produce("t", "back").requireSuccess();
    assertThat(old.values("t")).containsExactly("a", "b", "c", "new", "back");
  }

  @Test
  void aTopicThatTheLinkSkipsKeepsItFromAPromotion() throws Exception {
    old.create("taken", Map.of());
    next.create("taken", Map.of());
    next.link(old);
    Await.until("the mirror", () -> describe().contains("copying"));

    next.run("link promote l", old).requireRejected(ExitCodes.FAILURE, "taken is not mirrored");

    next.run("link promote l t", old).requireSuccess();
  }

  @Test
  void aReversalThatCannotTellItsLossNeedsConsent() throws Exception {
    next.link(old);
    next.awaitCaughtUp();
    next.run("link promote l --force").requireSuccess();
    old.produce("t", "lost").requireSuccess();
    next.produce("t", "x", "y").requireSuccess();
    next.admin
        .deleteRecords(Map.of(new TopicPartition("t", 0), RecordsToDelete.beforeOffset(5)))
        .all()
        .get();
    old.link(next);

    old.run("link reverse l", next).requireRejected(ExitCodes.FAILURE, "--accept-unknown-loss");

    assertThat(old.values("t")).contains("lost");
    assertThat(old.run("link reverse l --accept-unknown-loss", next).requireSuccess().out())
        .doesNotContain("No record is lost");
  }

  @Test
  void aReversalNamesThePromotedTopicsThatItLeavesOut() throws Exception {
    old.create("u", Map.of());
    next.link(old);
    Await.until("two mirrors", () -> describe().split("copying", -1).length == 3);
    old.link(next);
    old.run("link reverse l", next).requireRejected(ExitCodes.FAILURE, "promote it there first");
    next.run("link promote l t --force").requireSuccess();
    next.run("link reverse l", old).requireRejected(ExitCodes.FAILURE, "against the old source");
    old.run("topic alter t --partitions 2").requireSuccess();

    old.run("link reverse l", next).requireRejected(ExitCodes.FAILURE, "fewer partitions");

    next.run("topic alter t --partitions 2").requireSuccess();
    assertThat(old.run("link reverse l", next).requireSuccess().out())
        .contains("make t follow", "u is not reversed");
  }

  @Test
  void theAdviceForASourceThatIsDownNamesTheSourcesOptions() throws Exception {
    next.link(old);
    next.awaitCaughtUp();
    old.kill();

    next.run("link promote l", old)
        .requireRejected(ExitCodes.FAILURE, old.servers, "docs/run/links.md#a-lost-site");
    next.run("link promote l --source-command-config absent")
        .requireRejected(ExitCodes.FAILURE, "--source-command-config: ");
    Await.until("the cause", () -> describe().contains("Cannot reach the source"));
    assertThat(next.run("link promote l --force").requireSuccess().out())
        .contains("link fence l --bootstrap-server " + next.servers + " --source-command-config");
  }

  @Test
  void aWaitNamesTheMirrorThatDoesNotCopy() throws Exception {
    next.link(old);
    next.awaitCaughtUp();
    old.admin.deleteTopics(List.of("t")).all().get();
    Await.until("the stop", () -> describe().contains("source-gone"));

    next.run("link describe l --wait 1s")
        .requireRejected(ExitCodes.FAILURE, "t-0 is not copying (source-gone)");
  }

  @Test
  void aLinkThatWasCreatedForAnotherClusterMustBeDeleted() throws Exception {
    next.run("config set --cluster tidemark.link.l.cluster.id=other tidemark.link.l.topics=.*")
        .requireSuccess();

    next.run("link create l --topics .*", old)
        .requireRejected(ExitCodes.FAILURE, "follows the cluster other", "link delete l");

    assertThat(next.run("link delete l").requireSuccess().err())
        .contains("l.cluster.id was other.");
    next.link(old);
  }

  @Test
  void aMalformedLoginIsNotQuoted() throws Exception {
    next.link(old);
    next.writeLinkFile(
        "bootstrap.servers=%s\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=%s required password=correct horse;"
            .formatted(old.servers, "org.apache.kafka.common.security.plain.PlainLoginModule"));

    Await.until("the problem", () -> describe().matches("(?is).*do not follow: [^\n]*jaas.*"));

    assertThat(describe()).doesNotContain("horse");
  }

  @Test
  void aWrongSourceIsNamedAndChangesNothing() throws Exception {
    next.run("link create l --topics .*", next)
        .requireRejected(ExitCodes.FAILURE, "this cluster itself");
    next.run("link create l --topics (", old).requireRejected(ExitCodes.USAGE, "invalid");
    next.run("link create l --topics .*")
        .requireRejected(ExitCodes.USAGE, "--source-bootstrap-server");
    next.run("link create l --topics .* --sync-interval 200ms", old).requireSuccess();
    Await.until("the missing file", () -> describe().contains("l.properties does not exist"));
    var remedies = new PrintedRemedies(() -> next.run(PrintedRemedies.DOCTOR).json());
    assertThat(remedies.follow("link-sync", "link describe").out()).contains("does not exist");

    next.writeLinkFile("bootstrap.servers=" + old.servers);
    next.awaitCaughtUp();
    remedies.awaitGone("link-sync");
    next.writeLinkFile("bootstrap.servers=" + next.servers);
    Await.until("the wrong cluster", () -> describe().contains("wrong-source"));

    assertThat(remedies.follow("link-stopped", "link describe").out()).contains("wrong-source");
    next.run("link promote l", next).requireRejected(ExitCodes.FAILURE, "belongs to the cluster");
    assertThat(next.values("t")).containsExactly("a", "b", "c");
  }

  @Test
  void theLibraryHonoursTheSourcesTokensOnAMirror() throws Exception {
    old.create("empty", Map.of());
    next.link(old);
    next.awaitCaughtUp();
    TopicPartition partition = new TopicPartition("t", 0);
    try (TidemarkClient source = TidemarkClient.connect(old.servers);
        TidemarkClient mirror = TidemarkClient.connect(next.servers)) {
      old.produce("t", "d").requireSuccess();
      Token token = source.read(partition, 0, Consistency.linearizable()).token();

      assertThat(mirror.read(partition, 0, Consistency.session(token)).records()).hasSize(4);
      old.produce("t", "e").requireSuccess();
      assertThat(mirror.read(partition, 0, Consistency.linearizable()).records()).hasSize(5);
      assertThat(
              mirror.read(new TopicPartition("empty", 0), 0, Consistency.linearizable()).records())
          .isEmpty();
    }
  }
}
