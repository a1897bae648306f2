package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A run helps a cluster only as the manual says, and only through {@link Runbook}. */
class RunbookTest {
  private static final Path SOURCES = Path.of("src", "main", "java", "dev", "tidemark", "sim");

  /** Changes to a node's logs or files, and the requests and commands of repairs. */
  private static final Pattern INTERVENTION =
      Pattern.compile(
          "LogEdit|MetadataReplacement|CheckField|elect\\(true|READ_WRITE|writeAtomically"
              + "|[dD]ir\\.(delete|rename)\\(|removeReplica\\(");

  @ParameterizedTest
  @EnumSource
  void theManualDescribesEachRemedy(Remedy remedy) throws IOException {
    String[] section = remedy.section().split("#", 2);
    List<String> anchors =
        Files.readAllLines(Path.of("..", "docs", section[0])).stream()
            .filter(line -> line.startsWith("#"))
            .map(line -> line.replaceFirst("#+ ", "").toLowerCase(Locale.ROOT).replace(' ', '-'))
            .toList();
    assertThat(anchors).containsAll(List.of(section).subList(1, section.length));
  }

  /** A scenario's steps are not a run's decisions, so their packages are left out. */
  @Test
  void onlyFaultsAndTheRunbookInterveneInANode() throws IOException {
    List<String> intervening = new ArrayList<>();
    try (Stream<Path> files = Files.walk(SOURCES)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (!file.startsWith(SOURCES.resolve("scenario"))
            && !file.startsWith(SOURCES.resolve("stage"))
            && INTERVENTION.matcher(Files.readString(file)).find()) {
          intervening.add(file.getFileName().toString().replace(".java", ""));
        }
      }
    }
    assertThat(intervening)
        .as("use Runbook for whatever helps a cluster, and list a new fault here")
        .containsExactlyInAnyOrder(
            "Runbook",
            "ClusterNode",
            "FileDamage",
            "Forgery",
            "MetadataDamage",
            "QuorumLoss",
            "ReplicaDamage",
            "TieredEndings");
  }
}
