package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The commands in the {@code sh} blocks of a page, for a test that runs them all. */
public final class DocumentedCommands {
  private static final String TIDEMARK = "bin/tidemark ";

  /** Replaces a page's longest wait, so that a test fails in time. */
  private static final Map<String, String> SHORTER = Map.of("1h", "90s");

  private final String page;
  private final List<String> lines;
  private final Path directory;
  private final List<String> options;
  private final Set<String> used = new HashSet<>();

  /**
   * Reads a page of the manual.
   *
   * @param directory has the properties files that the commands name
   * @param options added to each {@code tidemark} command
   */
  public DocumentedCommands(String name, Path directory, String... options) throws IOException {
    this.page = Files.readString(Path.of("../docs", name));
    this.lines = blocks("sh").stream().flatMap(String::lines).map(String::strip).toList();
    this.directory = directory;
    this.options = List.of(options);
  }

  /** The contents of the code blocks in this language. */
  public List<String> blocks(String language) {
    return Pattern.compile("(?s)```" + language + "\n(.*?)```")
        .matcher(page)
        .results()
        .map(block -> block.group(1).strip())
        .toList();
  }

  /** Writes a client's configs to a file that the commands can name. */
  public void writeProperties(String name, Map<String, String> configs) throws IOException {
    Files.write(
        directory.resolve(name),
        configs.entrySet().stream().map(one -> one.getKey() + "=" + one.getValue()).toList());
  }

  /** The arguments of each command that starts with these words. */
  public List<List<String>> arguments(String start) {
    List<String> found = lines.stream().filter(line -> line.startsWith(start)).toList();
    assertThat(found).as("commands that start with %s", start).isNotEmpty();
    used.addAll(found);
    return found.stream()
        .map(line -> Stream.of(line.split(" ")).skip(1).map(this::resolve).toList())
        .toList();
  }

  private String resolve(String word) {
    return word.endsWith(".properties")
        ? directory.resolve(word).toString()
        : SHORTER.getOrDefault(word, word.replace("'", ""));
  }

  /** The arguments of the one {@code tidemark} command that starts with these words. */
  public String[] tidemark(String start, String... more) {
    List<List<String>> found = arguments(TIDEMARK + start);
    assertThat(found).hasSize(1);
    List<String> words = new ArrayList<>(found.get(0));
    words.addAll(options);
    words.addAll(List.of(more));
    return words.toArray(String[]::new);
  }

  /** Runs a {@code tidemark} command in this process. It may fail. */
  public CommandUnderTest attempt(String start, String... more) {
    return CommandUnderTest.run(InputStream.nullInputStream(), tidemark(start, more));
  }

  /** Returns the output of a {@code tidemark} command, which must succeed. */
  public String run(String start) {
    return attempt(start).requireSuccess().out();
  }

  public void requireAllUsed() {
    assertThat(lines).as("the page's commands").isSubsetOf(used);
  }
}
