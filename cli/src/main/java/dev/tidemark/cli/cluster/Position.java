package dev.tidemark.cli.cluster;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.TimeConverter;
import dev.tidemark.server.survey.OffsetTarget;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.TypeConversionException;

/** A place in a log as a user names it: earliest, latest, an offset or a time. */
public final class Position {
  public static final String FORMS =
      "earliest, latest, an offset, or a time such as 2026-01-31T09:00Z, '2h ago' or @EPOCH_MILLIS.";
  public static final Position EARLIEST = new Position(null, null);
  public static final Position LATEST = new Position(null, null);

  private final @Nullable Long offset;
  private final @Nullable Long timeMs;

  private Position(@Nullable Long offset, @Nullable Long timeMs) {
    this.offset = offset;
    this.timeMs = timeMs;
  }

  /** Parses the value of {@code option}. */
  public static Position parse(String option, String text) throws CommandException {
    if (text.equals("earliest") || text.equals("latest")) {
      return text.equals("earliest") ? EARLIEST : LATEST;
    }
    try {
      if (TimeConverter.looksLikeTime(text)) {
        return new Position(null, new TimeConverter().convert(text).toEpochMilli());
      }
      long offset = Long.parseLong(text);
      if (offset >= 0) {
        return new Position(offset, null);
      }
    } catch (TypeConversionException e) {
      throw CommandException.usage("%s is '%s'; %s".formatted(option, text, TimeConverter.REMEDY));
    } catch (NumberFormatException e) {
      // reported below
    }
    throw CommandException.usage(
        "%s is '%s'; give earliest, latest or an offset, or a time such as '2h ago'"
            .formatted(option, text));
  }

  public boolean isInFuture() {
    return timeMs != null && OffsetTarget.isInFuture(timeMs);
  }

  public boolean isOffset() {
    return offset != null;
  }

  /** A time stands for the first record at or after it, or for the end if there is none. */
  public List<OffsetTarget> resolve(Admin admin, List<TopicPartition> partitions)
      throws CommandException, InterruptedException {
    Offsets starts = new Offsets(admin, partitions, OffsetSpec.earliest(), Offsets.TIMEOUT_MS);
    Offsets ends = new Offsets(admin, partitions, OffsetSpec.latest(), Offsets.TIMEOUT_MS);
    List<OffsetTarget> resolved = new ArrayList<>();
    for (TopicPartition partition : partitions) {
      long earliest = starts.of(partition);
      long latest = ends.of(partition);
      long named = offset != null ? offset : equals(EARLIEST) ? earliest : latest;
      resolved.add(new OffsetTarget(partition, named, earliest, latest));
    }
    if (timeMs == null) {
      return resolved;
    }
    Offsets found =
        new Offsets(admin, partitions, OffsetSpec.forTimestamp(timeMs), Offsets.TIMEOUT_MS);
    for (int i = 0; i < resolved.size(); i++) {
      OffsetTarget one = resolved.get(i);
      resolved.set(i, one.atTime(found.of(one.partition())));
    }
    return resolved;
  }
}
