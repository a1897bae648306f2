package dev.tidemark.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class RootCommandTest {
  @Test
  void onlyTheNamedCommandIsInspected() {
    assertThat(RootCommand.parserFor(List.of("doctor", "--all")).getSubcommands())
        .containsOnlyKeys("doctor");
  }

  @Test
  void helpCompletionAndMistakesGetAllCommands() {
    for (String first : List.of("--help", "completion", "docter", "@arguments")) {
      assertThat(RootCommand.parserFor(List.of(first)).getSubcommands())
          .as(first)
          .containsKeys("dev", "doctor", "random-uuid");
    }
  }

  @Test
  void theHelpListsTheDailyCommandsFirst() {
    CommandLine root = RootCommand.parserFor(List.of("--help"));

    assertThat(root.getUsageMessage())
        .containsSubsequence("Every day:", "  topic ", "Nodes:", "  server ", "Tools:")
        .doesNotContain("record-start");
    assertThat(root.getSubcommands().get("topic").getUsageMessage())
        .containsSubsequence("Commands:", "  create ");
  }

  @Test
  void nestedCommandsInheritTheHelpOptions() {
    CommandLine topic = RootCommand.parserFor(List.of("topic")).getSubcommands().get("topic");
    assertThat(topic.getSubcommands().get("list").getUsageMessage())
        .contains("tidemark topic list", "--help", "--version");
  }
}
