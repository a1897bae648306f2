package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Needed;
import dev.tidemark.testing.Ran;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the commands of docs/develop/reads.md against {@code tidemark dev}, on free ports. */
@Tag("slow")
@Tag("clients")
class ReadsWalkthroughIT {
  private static final Pattern READ = Pattern.compile("(?m)^(curl .*?) +# (tea .*)$");

  @Test
  void eachCommandPrintsWhatThePageSays() throws Exception {
    Needed.program("curl");
    Installation installation = Installation.get();
    Path folder = installation.newDirectory("walkthrough");
    try (BrokerUnderTest dev = BrokerUnderTest.startCluster(folder.resolve("data"), 0)) {
      String printed = String.join("\n", dev.announcement());
      String[] urls = matches("HTTP API: +(.*)", printed).get(0).split(" ", -1);
      String page =
          Files.readString(Path.of("../docs/develop/reads.md"))
              .replace("http://localhost:9404", urls[0])
              .replace("http://localhost:9406", urls[2])
              // The first leader is random, but broker 1 always leads in the repetition.
              .replace("control elect 1\n", "control elect 1\ncontrol elect 1\n")
              .replace("localhost:9092", dev.bootstrap())
              .replace("'distribution/target/dist/lib/*'", "\"$release/lib/*\"")
              .replaceAll(
                  "(?m)^bin/tidemark (.*)",
                  "\"\\$release/bin/tidemark\" $1 --bootstrap-server " + dev.bootstrap());
      Files.writeString(folder.resolve("Prices.java"), blocks("java", page));
      String script = READ.matcher(blocks("sh", page)).replaceAll("echo; echo \"read \\$($1)\"");
      ProcessBuilder shell = new ProcessBuilder("sh", "-ec", script).directory(folder.toFile());
      shell.environment().put("release", installation.home().toString());
      shell.environment().put("dev_token", matches("#token=(.*)", printed).get(0));

      String out = Ran.of(shell, "").requireSuccess().out();

      assertThat(out).doesNotContain("\"error\"").contains("first: 3\nstale: 3\ncured: 4\n");
      List<String> reads = matches("(?m)^read (.*)", out);
      assertThat(reads.stream().map(read -> String.join(", ", matches("\"(tea .)\"", read))))
          .isNotEmpty()
          .isEqualTo(READ.matcher(page).results().map(read -> read.group(2)).toList());
      assertThat(reads.subList(1, 5))
          .map(read -> matches("\"broker\":(.)", read).get(0))
          .containsExactly("3", "1", "1", "1");
    }
  }

  private static String blocks(String language, String page) {
    return String.join("", matches("(?s)```" + language + "\n(.*?)```", page));
  }

  private static List<String> matches(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }
}
