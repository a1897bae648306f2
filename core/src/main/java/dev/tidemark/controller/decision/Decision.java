package dev.tidemark.controller.decision;

import java.util.List;
import java.util.function.Function;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/**
 * The result of a controller operation: records that commit atomically, and the response to send
 * once they are durable.
 *
 * @param next continues the operation on the image after these records, before any other operation;
 *     null if {@code response} is final
 */
public record Decision<T>(
    List<ApiMessageAndVersion> records,
    @Nullable T response,
    @Nullable Function<MetadataImage, Decision<T>> next) {
  public Decision {
    records = List.copyOf(records);
  }

  public Decision(List<ApiMessageAndVersion> records, T response) {
    this(records, response, null);
  }

  /** A response without records. */
  public static <T> Decision<T> of(T response) {
    return new Decision<>(List.of(), response);
  }

  /** The first batch of an operation that is too large for one batch. */
  public static <T> Decision<T> first(
      List<ApiMessageAndVersion> records, Function<MetadataImage, Decision<T>> next) {
    return new Decision<>(records, null, next);
  }
}
