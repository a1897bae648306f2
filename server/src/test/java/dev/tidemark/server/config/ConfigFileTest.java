package dev.tidemark.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigFileTest {
  private static final String TEXT = "log.retention.hours=720 \n\n# Größe\nbroker.rack=Zürich\n";
  private static final Map<String, String> EXPECTED =
      Map.of("log.retention.hours", "720", "broker.rack", "Zürich");

  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource({"UTF-8, false", "UTF-8, true", "UTF-16LE, true", "UTF-16BE, true"})
  void encodingsAndLineEndsDoNotMatter(Charset charset, boolean byteOrderMark) throws IOException {
    for (String lineEnd : new String[] {"\n", "\r\n", "\r"}) {
      String text = (byteOrderMark ? "\uFEFF" : "") + TEXT.replace("\n", lineEnd);
      Path file = Files.writeString(folder.resolve("server.properties"), text, charset);
      assertThat(ConfigFile.read(file, Map.of())).isEqualTo(EXPECTED);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"windows-1252", "UTF-16LE"})
  void anotherEncodingIsAnErrorThatNamesTheFile(Charset charset) throws IOException {
    for (String text : List.of(TEXT, "a=\u20ac", "# \u2013\na=b")) {
      Path file = Files.writeString(folder.resolve("server.properties"), text, charset);

      assertThatThrownBy(() -> ConfigFile.read(file, Map.of()))
          .hasMessageContainingAll(file.toString(), "save it as UTF-8");
    }
  }

  @Test
  void concatenatedFilesMayEachHaveAByteOrderMark() throws IOException {
    Path file = Files.writeString(folder.resolve("joined"), "\uFEFFa=1\r\n\uFEFFb=2\r\n");

    assertThat(ConfigFile.read(file, Map.of())).isEqualTo(Map.of("a", "1", "b", "2"));
  }
}
