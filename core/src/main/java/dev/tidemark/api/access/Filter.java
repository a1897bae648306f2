package dev.tidemark.api.access;

import dev.tidemark.acl.Permissions;
import dev.tidemark.network.Request;
import dev.tidemark.protocol.request.KeyedCollections;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Removes the denied resources from one request and adds their errors to its response, so that the
 * handler never sees them.
 *
 * @param <R> the response
 */
final class Filter<R extends ApiMessage> {
  private final Request request;
  private final Class<R> type;
  private final List<Consumer<R>> amendments = new ArrayList<>();
  private boolean removed;

  /** Adds the error for one removed item to the response. */
  @FunctionalInterface
  interface Denial<R, T> {
    void addTo(R response, T item, Errors error);
  }

  Filter(Request request, Class<R> type) {
    this.request = request;
    this.type = type;
  }

  /** Returns true for NONE; otherwise fails the whole request with the error. */
  static boolean require(Request request, Errors verdict) {
    if (verdict != Errors.NONE) {
      request.fail(verdict.exception());
    }
    return verdict == Errors.NONE;
  }

  static <T, U> List<U> map(Collection<T> items, Function<T, U> mapper) {
    return items.stream().map(mapper).collect(Collectors.toCollection(ArrayList::new));
  }

  /** A modifiable copy with the items that pass; handlers may return unmodifiable lists. */
  static <T> List<T> only(Collection<T> items, Predicate<T> passes) {
    return items.stream().filter(passes).collect(Collectors.toCollection(ArrayList::new));
  }

  static <T> List<T> plus(List<T> items, T item) {
    List<T> all = items instanceof ArrayList ? items : new ArrayList<>(items);
    all.add(item);
    return all;
  }

  /** Removes the items whose verdict is not NONE. */
  <T> Filter<R> remove(Collection<T> items, Function<T, Errors> verdict, Denial<R, T> denial) {
    KeyedCollections.removeIf(
        items,
        item -> {
          Errors error = verdict.apply(item);
          if (error != Errors.NONE) {
            removed = true;
            amendments.add(response -> denial.addTo(response, item, error));
          }
          return error != Errors.NONE;
        });
    return this;
  }

  /** Amendments and denials are applied to the response in the order of the calls. */
  Filter<R> amend(Consumer<R> amendment) {
    amendments.add(amendment);
    return this;
  }

  /**
   * Registers the permission check that the amendments make for each response entry, so that the
   * checks for a large response can run in advance.
   */
  <T> Filter<R> precheck(Permissions caller, Function<R, Stream<T>> entries, Consumer<T> check) {
    request.setPrechecks(response -> {
      caller.rememberDecisions();
      return entries
          .apply(type.cast(response))
          .<Runnable>map(entry -> () -> check.accept(entry))
          .toList();
    });
    return this;
  }

  /** Installs the amendments and returns true, so that the handler runs. */
  boolean admit() {
    if (!amendments.isEmpty()) {
      request.beforeResponse(
          response -> amendments.forEach(one -> one.accept(type.cast(response))));
    }
    return true;
  }

  /**
   * Like {@link #admit}, but responds at once and returns false if every item was denied. The
   * emptied request could otherwise be read as a request for all items, or be forwarded.
   */
  boolean admitIfAny(Collection<?> remaining) {
    boolean admitted = admit() && !(removed && remaining.isEmpty());
    if (!admitted) {
      request.respond(request.api().messageType.newResponse());
    }
    return admitted;
  }
}
