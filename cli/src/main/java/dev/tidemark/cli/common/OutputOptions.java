package dev.tidemark.cli.common;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Locale;
import picocli.CommandLine.Option;

/** The option that selects text or JSON output. */
public final class OutputOptions {
  /** The output formats; {@code toString} gives the spelling on the command line. */
  public enum Format {
    TEXT,
    JSON;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      defaultValue = "text",
      description =
          "${COMPLETION-CANDIDATES}; json prints one document. Default: ${DEFAULT-VALUE}.")
  public Format format = Format.TEXT;

  /** Runs {@code text} for text output, or else prints {@code document} as JSON. */
  public void print(Object document, Runnable text) {
    if (format == Format.TEXT) {
      text.run();
      return;
    }
    try {
      System.out.println(
          new ObjectMapper().writerWithDefaultPrettyPrinter().writeValueAsString(document));
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("cannot serialize the output as JSON", e);
    }
  }
}
