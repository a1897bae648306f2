package dev.tidemark.cli.common;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;

/** Parses durations such as {@code 500ms}, {@code 1.5s}, {@code 10m}, {@code 1h} and {@code 2d}. */
public final class DurationConverter implements CommandLine.ITypeConverter<Duration> {
  private static final Pattern FORM =
      Pattern.compile("(\\d{1,9}(?:\\.\\d{1,3})?) ?(ms|s|m|min|h|d)");

  @Override
  public Duration convert(String text) {
    Matcher parts = FORM.matcher(text.equals("0") ? "0s" : text.strip());
    if (!parts.matches()) {
      throw new CommandLine.TypeConversionException(
          "'"
              + text
              + "' is not a duration; use a number and a unit, such as 500ms, 30s, 10m or 1h");
    }
    long unitMs =
        switch (parts.group(2)) {
          case "ms" -> 1;
          case "s" -> 1_000;
          case "h" -> 3_600_000;
          case "d" -> 86_400_000;
          default -> 60_000;
        };
    return Duration.ofMillis(Math.round(Double.parseDouble(parts.group(1)) * unitMs));
  }
}
