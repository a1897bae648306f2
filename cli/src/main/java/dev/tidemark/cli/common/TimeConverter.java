package dev.tidemark.cli.common;

import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import picocli.CommandLine;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses times such as {@code 2026-01-31T09:00Z} and {@code 2h ago}. The result is never before
 * 1970, because negative timestamps have special meanings in ListOffsets.
 */
public final class TimeConverter implements CommandLine.ITypeConverter<Instant> {
  public static final String REMEDY =
      "give a time with its zone, such as 2026-01-31T09:00Z or 2026-01-31T10:00:00+01:00, or an age such as '2h ago'";

  /** Whether the text is meant as a time; it may still be invalid. */
  public static boolean looksLikeTime(String text) {
    return text.endsWith("ago") || text.matches("\\d{4}-.*");
  }

  @Override
  public Instant convert(String text) {
    try {
      return Instant.ofEpochMilli(Math.max(0, parse(text).toEpochMilli()));
    } catch (DateTimeParseException | TypeConversionException | ArithmeticException e) {
      throw new TypeConversionException("'" + text + "' is not a time; " + REMEDY);
    }
  }

  private static Instant parse(String text) {
    if (text.endsWith("ago")) {
      Duration age = new DurationConverter().convert(text.replaceFirst("[ -]?ago$", ""));
      return Instant.now().minus(age);
    }
    return OffsetDateTime.parse(text.replaceFirst(" ", "T")).toInstant();
  }
}
