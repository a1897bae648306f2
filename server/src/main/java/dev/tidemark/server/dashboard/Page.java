package dev.tidemark.server.dashboard;

import java.util.List;
import java.util.stream.IntStream;

/**
 * One page of a list.
 *
 * @param page counted from 0
 * @param total the number of rows on all pages
 */
record Page<T>(List<T> rows, int page, int pages, int total) {
  private static final int SIZE = 25;

  static <T> Page<T> of(List<T> all, int requested) {
    return of(all, requested, SIZE);
  }

  /** Returns the last page if the list has become too short for the requested one. */
  static <T> Page<T> of(List<T> all, int requested, int size) {
    int pages = Math.max(1, (all.size() + size - 1) / size);
    int page = Math.min(requested, pages - 1);
    return new Page<>(
        all.subList(page * size, Math.min(all.size(), (page + 1) * size)), page, pages, all.size());
  }

  static <T> List<List<T>> split(List<T> all, int size) {
    return IntStream.range(0, (all.size() + size - 1) / size)
        .mapToObj(page -> of(all, page, size).rows())
        .toList();
  }

  <R> Page<R> withRows(List<R> others) {
    return new Page<>(others, page, pages, total);
  }
}
