package dev.tidemark.cli.backup;

import dev.tidemark.cli.common.TimeConverter;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeParseException;
import picocli.CommandLine.ITypeConverter;

/**
 * Parses what {@link TimeConverter} does, and also local times and dates. A date stands for its
 * end. A wrong guess of the zone shows in the plan, which names the generation's time.
 */
final class RestoreTimeConverter implements ITypeConverter<Instant> {
  @Override
  public Instant convert(String text) {
    String iso = text.strip().replace(' ', 'T');
    try {
      LocalDateTime local =
          iso.contains("T") ? LocalDateTime.parse(iso) : LocalDate.parse(iso).atTime(LocalTime.MAX);
      return local.atZone(ZoneId.systemDefault()).toInstant();
    } catch (DateTimeParseException e) {
      return new TimeConverter().convert(text.strip());
    }
  }
}
