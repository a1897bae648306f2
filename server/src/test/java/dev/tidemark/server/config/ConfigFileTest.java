package dev.tidemark.server.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigFileTest {
  private static final String TEXT = "log.retention.hours=720 \n\n# Größe\nbroker.rack=Zürich\n";
  private static final Map<String, String> EXPECTED =
      Map.of("log.retention.hours", "720", "broker.rack", "Zürich");

  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource({
    "UTF-8, false",
    "UTF-8, true",
    "UTF-16LE, true",
    "UTF-16BE, true",
    "ISO-8859-1, false"
  })
  void encodingsAndLineEndsDoNotMatter(Charset charset, boolean byteOrderMark) throws IOException {
    for (String lineEnd : new String[] {"\n", "\r\n", "\r"}) {
      String text = (byteOrderMark ? "\uFEFF" : "") + TEXT.replace("\n", lineEnd);
      Path file = Files.writeString(folder.resolve("server.properties"), text, charset);
      assertThat(ConfigFile.read(file, Map.of())).isEqualTo(EXPECTED);
    }
  }

  @Test
  void aLatin1CommentDoesNotChangeUtf8Values() throws IOException {
    Path file = Files.writeString(folder.resolve("server.properties"), TEXT);
    Files.writeString(file, "# café\n", ISO_8859_1, StandardOpenOption.APPEND);

    assertThat(ConfigFile.read(file, Map.of())).isEqualTo(EXPECTED);
  }
}
