package dev.tidemark.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.EffectiveTopicConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Checks that the tables in docs/reference/configuration.md match the code. Pass {@code
 * -Dsurefire.extra=-Dtidemark.rewrite.docs=true} to Maven to regenerate them.
 */
class ConfigurationDocTest {
  private static final Path DOC = Path.of("../docs/reference/configuration.md");

  @Test
  void the_documented_keys_are_those_that_take_effect() throws IOException {
    check("<!-- from the code: begin -->\n", "<!-- from the code: end -->", brokerKeys());
  }

  @Test
  void the_documented_topic_keys_are_those_that_take_effect() throws IOException {
    check(
        "<!-- topic keys from the code: begin -->\n",
        "<!-- topic keys from the code: end -->",
        topicKeys());
  }

  @Test
  void each_tidemark_key_is_documented() throws IOException {
    String doc = Files.readString(DOC);
    int start = doc.indexOf("## Tidemark keys");
    String section = doc.substring(start, doc.indexOf("\n## ", start));
    assertThat(SupportedConfigs.all())
        .filteredOn(config -> config.name().startsWith("tidemark."))
        .isNotEmpty()
        .allSatisfy(config -> assertThat(section).contains("| `" + config.name() + "` |"));
  }

  private static void check(String begin, String end, String expected) throws IOException {
    String doc = Files.readString(DOC);
    int from = doc.indexOf(begin) + begin.length();
    int to = doc.indexOf(end);
    if (Boolean.getBoolean("tidemark.rewrite.docs")) {
      Files.writeString(DOC, doc.substring(0, from) + expected + doc.substring(to));
    } else {
      assertThat(doc.substring(from, to)).isEqualTo(expected);
    }
  }

  private static String brokerKeys() {
    StringBuilder text = new StringBuilder("| Key | Default | Valid values |\n|---|---|---|\n");
    for (ConfigDefinition<?> setting : SupportedConfigs.all()) {
      text.append(
          "| `%s` | %s | %s |\n"
              .formatted(setting.name(), defaultOf(setting), validValues(setting)));
    }
    return text.toString();
  }

  /** Shortens the wording of the error message for a table cell. */
  private static String validValues(ConfigDefinition<?> setting) {
    return setting
        .expected()
        .replaceFirst("^must be (an? )?", "")
        .replaceFirst("whole number of (32|64) bits", "$1-bit integer")
        .replace("whole number", "integer")
        .replace(" of at least ", " >= ")
        .replaceFirst(",? separated by commas,?", "");
  }

  private static String defaultOf(ConfigDefinition<?> setting) {
    if (setting.name().equals("min.insync.replicas")) {
      // The cluster's default in the metadata always overrides the static default.
      return "see [Min ISR](#min-isr)";
    }
    Object value = setting.defaultValue();
    if (value instanceof List<?> list) {
      return list.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
    return value == null
        ? ""
        : value.equals(Long.MAX_VALUE) || value.equals(Double.MAX_VALUE)
            ? "unlimited"
            : value.toString();
  }

  private static String topicKeys() {
    return EffectiveTopicConfig.keys().stream()
        .filter(key -> !key.startsWith("internal.") && !key.equals("tidemark.restore"))
        .map(key -> "`" + key + "`")
        .collect(Collectors.joining(", ", "", ".\n"));
  }
}
