package dev.tidemark.server.declared;

import dev.tidemark.config.NearestName;
import dev.tidemark.metadata.EffectiveTopicConfig;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TopicExistsException;

/** Waits for the admin client, whose own timeout bounds each call, and splits large requests. */
final class AdminCalls {
  /** A controller accepts 10,000 records in one request, and stalls other work while it writes. */
  private static final int BATCH_RECORDS = 1_000;

  private AdminCalls() {}

  /** {@code what} completes "cannot ...". The exception's cause is the client's. */
  static <T> T await(KafkaFuture<T> future, String what)
      throws DeclarationException, InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      throw new DeclarationException("cannot " + what + ": " + textOf(e), e.getCause());
    }
  }

  /**
   * Sends the items in batches, and reports each result that failed.
   *
   * @param records how many metadata records an item takes
   * @param name names the key of a result in a message
   */
  static <T, K> void inBatches(
      Collection<T> items,
      ToIntFunction<T> records,
      Function<List<T>, Map<K, KafkaFuture<Void>>> send,
      Function<K, String> name,
      Problems problems)
      throws DeclarationException, InterruptedException {
    for (List<T> batch : batches(items, records)) {
      for (var result : send.apply(batch).entrySet()) {
        try {
          result.getValue().get();
        } catch (ExecutionException e) {
          String line = name.apply(result.getKey()) + ": " + textOf(e);
          if (e.getCause() instanceof TimeoutException
              || e.getCause() instanceof ClusterAuthorizationException) {
            throw new DeclarationException(line, e.getCause()); // the others would fail alike
          }
          problems.add(line);
        }
      }
    }
  }

  static <T> List<List<T>> batches(Collection<T> items, ToIntFunction<T> records) {
    List<List<T>> batches = new ArrayList<>();
    long size = BATCH_RECORDS;
    for (T item : items) {
      size += records.applyAsInt(item);
      if (size > BATCH_RECORDS) {
        batches.add(new ArrayList<>());
        size = records.applyAsInt(item);
      }
      batches.get(batches.size() - 1).add(item);
    }
    return batches;
  }

  private static String textOf(ExecutionException failure) {
    Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
    String text = Objects.requireNonNullElse(cause.getMessage(), cause.getClass().getSimpleName());
    if (cause instanceof TopicAuthorizationException) {
      return "the ACLs do not allow this user to do that; docs/secure/authorization.md lists what it needs";
    }
    if (cause instanceof TopicExistsException) {
      return "it exists, but this user may not describe it, or it was created a moment ago; grant Describe on it, or run this again";
    }
    if (cause instanceof TimeoutException) {
      return "the cluster did not respond in time; see 'tidemark doctor'";
    }
    if (cause instanceof InvalidConfigurationException && text.contains("Not a number")) {
      return text + "; write it without a unit, in the milliseconds or bytes that its name says";
    }
    String prefix = "Unknown topic config name: ";
    String nearest =
        text.startsWith(prefix)
            ? NearestName.find(text.substring(prefix.length()), EffectiveTopicConfig.keys())
            : null;
    return nearest == null ? text : text + "; did you mean " + nearest + "?";
  }
}
