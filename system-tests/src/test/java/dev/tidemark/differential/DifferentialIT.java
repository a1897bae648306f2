package dev.tidemark.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.process.Installation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Sends the same requests ({@link Script}) to Apache Kafka's broker and to ours. Every response
 * field must match, except for ids, times, addresses and intended differences. Those are listed
 * with their reasons in {@code src/test/differential/differences}, from which
 * docs/internals/differences.md is generated. The full report is written to {@code
 * target/differential.txt}.
 */
@Tag("slow")
@Tag("clients")
class DifferentialIT {
  private static final long START_TIMEOUT_MS = 60_000;

  /** The server.properties that both brokers share. */
  private static final Map<String, String> SHARED =
      Map.ofEntries(
          Map.entry("group.share.assignment.interval.ms", "0"),
          Map.entry("group.streams.assignment.interval.ms", "0"),
          Map.entry("group.streams.initial.rebalance.delay.ms", "0"),
          Map.entry("share.coordinator.state.topic.num.partitions", "1"),
          Map.entry("node.id", "1"),
          Map.entry("transaction.state.log.num.partitions", "1"),
          Map.entry("default.replication.factor", "1"),
          Map.entry("offsets.topic.replication.factor", "1"),
          Map.entry("offsets.topic.num.partitions", "1"),
          Map.entry("group.initial.rebalance.delay.ms", "0"),
          Map.entry("transaction.state.log.replication.factor", "1"),
          Map.entry("transaction.state.log.min.isr", "1"),
          Map.entry("share.coordinator.state.topic.replication.factor", "1"),
          Map.entry("share.coordinator.state.topic.min.isr", "1"));

  /** With these, share groups must behave and be described as in Kafka. */
  private static final Map<String, String> KAFKAS_SHARE_GROUPS =
      Map.of(
          "tidemark.share.auto.offset.reset", "latest",
          "tidemark.share.isolation.level", "read_uncommitted",
          "tidemark.share.keep.failed.records", "false");

  @Test
  void everyResponseMatchesKafkasExceptForIntendedDifferences() throws Exception {
    List<Step> script = Script.load();
    Path work = Installation.get().newDirectory("differential");
    Path kafkaFolder = Files.createDirectory(work.resolve("kafka"));
    Path ourFolder = Installation.get().newDirectory("differential-ours");
    List<Comparison.Mismatch> mismatches = new ArrayList<>();
    Map<String, String> ours = new HashMap<>(SHARED);
    ours.putAll(KAFKAS_SHARE_GROUPS);
    try (Peer kafka = KafkaUnderTest.start(kafkaFolder, SHARED);
        Peer tidemark = TidemarkUnderTest.start(ourFolder, ours)) {
      var expected = CompletableFuture.supplyAsync(() -> responses(kafka, script));
      var found = CompletableFuture.supplyAsync(() -> responses(tidemark, script));
      for (Step step : script) {
        JsonNode one = expected.get().get(step.name());
        JsonNode other = found.get().get(step.name());
        if (one != null || other != null) {
          mismatches.addAll(
              Comparison.of(
                  step.name(), Objects.requireNonNull(one), Objects.requireNonNull(other)));
        }
      }
    }
    judge(mismatches);
  }

  private static Map<String, JsonNode> responses(Peer peer, List<Step> script) {
    try (Conversation conversation =
        new Conversation(peer.awaitListening(START_TIMEOUT_MS).port())) {
      return Masking.mask(conversation.run(script));
    } catch (IOException e) {
      throw new UncheckedIOException(peer.name(), e);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static void judge(List<Comparison.Mismatch> mismatches) throws IOException {
    List<IntendedDifference> intended = IntendedDifference.load();
    List<Comparison.Mismatch> unlisted =
        mismatches.stream()
            .filter(mismatch -> intended.stream().noneMatch(entry -> entry.covers(mismatch)))
            .toList();
    List<String> gone =
        intended.stream()
            .filter(entry -> mismatches.stream().noneMatch(entry::covers))
            .map(entry -> entry.where() + ": " + entry.steps() + " " + entry.fields())
            .toList();
    Files.write(
        Path.of("target/differential.txt"),
        mismatches.stream()
            .map(mismatch -> (unlisted.contains(mismatch) ? "! " : "  ") + mismatch)
            .toList());
    assertThat(unlisted).as("differences that nobody intended").isEmpty();
    assertThat(gone).as("intended differences that did not occur").isEmpty();
  }
}
