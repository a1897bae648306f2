package dev.tidemark.cli;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An {@code @FILE} gives {@code format} a cluster id, which it prints. */
class ArgumentFileTest {
  @TempDir Path directory;

  private Path file(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text);
  }

  private CommandUnderTest format(String... arguments) throws IOException {
    Path config = file("server.properties", "log.dirs=" + directory.resolve("data"));
    String[] all = new String[3 + arguments.length];
    System.arraycopy(new String[] {"format", "--config", config.toString()}, 0, all, 0, 3);
    System.arraycopy(arguments, 0, all, 3, arguments.length);
    return CommandUnderTest.run(InputStream.nullInputStream(), all);
  }

  private static void assertId(CommandUnderTest command, String id) {
    assertThat(command.requireSuccess().out()).endsWith(" for cluster " + id + ".\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          -t 'tu\\qlip#7'           | tu\\qlip#7
          -t "tu\\qlip#7"           | tu\\qlip#7
          -t tu\\qlip#7 # a comment | tu\\qlip#7
          -t "a\\\\b\\"c"           | a\\b"c
          -t 'a\\101\\tb\\'c'        | a\\101\\tb'c
          -t it's"so"               | it's"so"
          --cluster-id='a b'        | a b
          """)
  void anArgumentArrivesAsItWasTyped(String line, String id) throws IOException {
    CommandUnderTest command = format("@" + file("arguments", "# first\n" + line + "\n"));

    assertId(command, id);
    assertThat(command.err()).isEmpty();
  }

  @Test
  void byteOrderMarksLineEndingsAndContinuedLinesAreRead() throws IOException {
    assertId(format("@" + file("utf-8", "\uFEFF-t \\\r\n  tide\r\n")), "tide");
    assertId(
        format("@" + Files.writeString(directory.resolve("utf-16"), "-t tide", UTF_16)), "tide");
  }

  @ParameterizedTest
  @ValueSource(strings = {"\n-t 'sec ret", "\n-t 'sec'ret'"})
  void anUnclearQuoteIsRejectedWithoutShowingTheLine(String text) throws IOException {
    CommandUnderTest command = format("@" + file("arguments", text));

    command.requireRejected(2, "arguments, line 2", "quote");
    assertThat(command.err()).doesNotContain("sec");
  }

  @Test
  void aFileMayNameFilesAndOtherWordsWithAnAtSignStay() throws IOException {
    Path outer = directory.resolve("outer");
    file("outer", "'@" + file("inner", "-t @@tide") + "' '@" + outer + "'");

    assertId(format("@" + outer), "@tide");
    assertId(format("-t", "@tide"), "@tide");
  }
}
