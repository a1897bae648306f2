package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Http;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Follows "A lost site" in docs/run/links.md with one node per site, with the commands of that
 * page.
 */
@Tag("slow")
@Tag("links")
class LostSiteRunbookIT {
  private Path files;
  private DocumentedCommands page;
  private NodeCluster east;
  private NodeCluster west;

  @Test
  void theSitesSwapRolesTwiceAndTheLostRecordsAreKept() throws Exception {
    files = Installation.get().newDirectory("links");
    page = new DocumentedCommands("run/links.md", files);
    String configs =
        """
        tidemark.link.config.dir=%s
        tidemark.http.listener=127.0.0.1:0
        offsets.topic.num.partitions=1
        """
            .formatted(files);
    try (NodeCluster first = NodeCluster.start(1, configs);
        NodeCluster second = NodeCluster.start(1, configs)) {
      east = first;
      west = second;
      page.writeProperties("east.properties", east.connection(TestSecurity.ADMIN));
      page.writeProperties("west.properties", west.connection(TestSecurity.ADMIN));
      follow();
      checkMonitoring();
      loseEast();
      String lostTail = reverse(promoteWest());
      moveBack();
      east.command("lost-tail replay " + lostTail + " --all").requireSuccess();
      assertThat(values(east)).endsWith("lost", "stray");
      assertThat(west.logs().lines().filter(line -> line.contains("AdminClient")).count())
          .as("lines from Kafka's admin client, which logs each attempt to reach a lost source")
          .isZero();
    }
    page.requireAllUsed();
  }

  private void follow() throws Exception {
    produce(east, "a\nb\n").requireSuccess();
    commitLatest(east);
    page.run("link create east");
    west.command("link alter east --sync-interval 200ms").requireSuccess();
    west.command("link describe east --wait 60s").requireSuccess();
    Await.until("the group's offset", () -> committed(west) == 2);
  }

  private void checkMonitoring() throws Exception {
    awaitMetric("tidemark_link_copying", "1.0");
    awaitMetric("tidemark_link_lag_offsets", "0.0");
    awaitMetric("tidemark_link_lag_seconds", "[0-2]\\..*");
    awaitMetric("tidemark_link_offsets_age_seconds", "[0-2]\\..*");
    awaitMetric("tidemark_link_sync_problems", "0.0");
    assertThat(west.command("contract orders").requireSuccess().out())
        .contains("takes no writes", "only the source takes writes", "tidemark.link=east");
    assertThat(west.command("doctor").requireSuccess().out()).doesNotContain("link-");

    Files.move(files.resolve("east.properties"), files.resolve("aside"));
    awaitMetric("tidemark_link_sync_problems", "1.0");
    Await.until("the finding", () -> west.command("doctor").out().contains("link-file-missing"));
    Files.move(files.resolve("aside"), files.resolve("east.properties"));
    west.command("link describe east --wait 60s").requireSuccess();
  }

  private void loseEast() throws Exception {
    west.command("link alter east --rate 0").requireSuccess();
    // A Fetch request from before the pause may take the first one.
    produce(east, "c\n").requireSuccess();
    produce(east, "lost\n").requireSuccess();
    commitLatest(east);
    awaitMetric("tidemark_link_lag_offsets", "[12].0");
    east.node(1).kill();
    west.command("link alter east --rate unlimited").requireSuccess();
    awaitMetric("tidemark_link_copying", "0.0");
  }

  /** Returns the records that both sites have. */
  private List<String> promoteWest() throws Exception {
    String report = page.run("link promote east");
    List<String> shared = values(west);
    assertThat(shared).startsWith("a", "b").doesNotContain("lost");
    assertThat(report).containsPattern("orders +0 +%d +at least [12] ".formatted(shared.size()));
    assertThat(committed(west)).isEqualTo(2);
    produce(west, "west\n").requireSuccess();
    return shared;
  }

  /** Returns the id of east's lost tail. */
  private String reverse(List<String> shared) throws Exception {
    east.node(1).start();
    east.node(1).awaitReady();
    produce(east, "stray\n").requireSuccess();
    page.run("link fence east");
    assertThat(produce(east, "late\n").err()).contains("fenced");
    List<String> before = values(east);

    page.run("link create west");
    page.run("link reverse west");
    page.run("link describe west");

    assertThat(values(east)).isEqualTo(values(west)).endsWith("west");
    assertThat(committed(east)).isEqualTo(committed(west)).isEqualTo(2);
    List<String> tails = page.run("lost-tail list").lines().skip(1).toList();
    assertThat(tails).hasSize(1);
    String id = tails.get(0).split(" ", 2)[0];
    assertThat(east.json("lost-tail", "show", id).findValuesAsText("value"))
        .isEqualTo(before.subList(shared.size(), before.size()))
        .endsWith("lost", "stray");
    return id;
  }

  private void moveBack() throws Exception {
    produce(west, "last\n").requireSuccess();
    commitLatest(west);
    assertThat(page.run("link promote west")).contains("Nothing was lost");
    assertThat(committed(east)).isEqualTo(committed(west));
    assertThat(produce(west, "late\n").err()).contains("fenced");
    produce(east, "home\n").requireSuccess();

    assertThat(page.run("link reverse east")).contains("No record is lost");

    west.command("link describe east --wait 60s").requireSuccess();
    assertThat(values(west)).isEqualTo(values(east)).endsWith("west", "last", "home");
  }

  private void awaitMetric(String name, String value) throws Exception {
    String url = "http://" + west.node(1).httpAddress().orElseThrow() + "/metrics";
    Pattern sample = Pattern.compile("(?m)^%s\\{.*link=\"east\".*} %s$".formatted(name, value));
    Await.until(sample.pattern(), () -> sample.matcher(Http.get(url).body()).find());
  }

  private static CommandUnderTest produce(NodeCluster site, String lines) {
    return CommandUnderTest.against(site.bootstrap(), lines, "produce orders");
  }

  private static List<String> values(NodeCluster site) {
    return site.command("consume orders --from-beginning --exit-at-end")
        .requireSuccess()
        .out()
        .lines()
        .toList();
  }

  private static void commitLatest(NodeCluster site) {
    site.command("group reset-offsets billing --topic orders --to latest").requireSuccess();
  }

  /** -1 if there is none. */
  private static long committed(NodeCluster site) throws Exception {
    var offsets =
        site.admin().listConsumerGroupOffsets("billing").partitionsToOffsetAndMetadata().get();
    var offset = offsets.get(new TopicPartition("orders", 0));
    return offset == null ? -1 : offset.offset();
  }
}
