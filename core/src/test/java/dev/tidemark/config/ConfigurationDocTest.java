package dev.tidemark.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.EffectiveTopicConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Checks that the tables in docs/reference/configuration.md match the code. Pass {@code
 * -Dsurefire.extra=-Dtidemark.rewrite.docs=true} to Maven to regenerate them.
 */
class ConfigurationDocTest {
  private static final Path DOC = Path.of("../docs/reference/configuration.md");
  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| `([\\w.]+)` \\| [^|\\n]* \\| (.*) \\|$");

  @Test
  void the_documented_keys_are_those_that_take_effect() throws IOException {
    check("Kafka keys", brokerKeys("Note", false));
    check("Tidemark keys", brokerKeys("Meaning", true));
  }

  @Test
  void the_documented_topic_keys_are_those_that_take_effect() throws IOException {
    check("topic keys", topicKeys());
  }

  @Test
  void each_tidemark_key_is_documented() throws IOException {
    Map<String, String> notes = notes();
    assertThat(SupportedConfigs.all())
        .filteredOn(config -> config.name().startsWith("tidemark."))
        .isNotEmpty()
        .allSatisfy(config -> assertThat(notes.get(config.name())).as(config.name()).isNotBlank());
  }

  @Test
  void each_way_back_to_a_default_of_kafka_is_a_valid_config() throws IOException {
    String doc = Files.readString(DOC);
    String table =
        doc.substring(
            doc.indexOf("differing defaults: begin"), doc.indexOf("differing defaults: end"));

    assertThat(Pattern.compile("`([\\w.]+)=(\\w+)` \\|").matcher(table).results())
        .isNotEmpty()
        .allSatisfy(line -> {
          ConfigDefinition<?> key = SupportedConfigs.find(line.group(1));
          assertThat(key).as(line.group(1)).isNotNull();
          assertThat(key.parse(line.group(2))).hasToString(line.group(2));
        });
  }

  private static void check(String block, String expected) throws IOException {
    String doc = Files.readString(DOC);
    String begin = "<!-- " + block + " from the code: begin -->\n";
    int from = doc.indexOf(begin) + begin.length();
    int to = doc.indexOf("<!-- " + block + " from the code: end -->");
    if (Boolean.getBoolean("tidemark.rewrite.docs")) {
      Files.writeString(DOC, doc.substring(0, from) + expected + doc.substring(to));
    } else {
      assertThat(doc.substring(from, to)).isEqualTo(expected);
    }
  }

  private static String brokerKeys(String noteTitle, boolean ofTidemark) throws IOException {
    Map<String, String> notes = notes();
    StringBuilder text =
        new StringBuilder("| Key | Default | " + noteTitle + " |\n|---|---|---|\n");
    for (ConfigDefinition<?> config : SupportedConfigs.all()) {
      String name = config.name();
      if (name.startsWith("tidemark.") == ofTidemark) {
        text.append(
            "| `%s` | %s | %s |\n"
                .formatted(name, defaultOf(config), notes.getOrDefault(name, "")));
      }
    }
    return text.toString();
  }

  /** The last column, which is written by hand. A key with two rows fails. */
  private static Map<String, String> notes() throws IOException {
    return ROW.matcher(Files.readString(DOC))
        .results()
        .collect(Collectors.toMap(row -> row.group(1), row -> row.group(2)));
  }

  private static String defaultOf(ConfigDefinition<?> setting) {
    if (setting.name().equals("min.insync.replicas")) {
      // The cluster's default in the metadata always overrides the static default.
      return "2";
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
