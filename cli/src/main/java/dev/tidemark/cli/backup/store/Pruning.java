package dev.tidemark.cli.backup.store;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Deletes generations and then their files, so that no interruption leaves one without them. */
final class Pruning {
  private Pruning() {}

  /** Deletes what failed runs have left, unless it may belong to a damaged generation. */
  static void sweepEarly(
      Storage storage, GenerationIndex index, List<Integer> numbers, boolean keepsProgress)
      throws IOException {
    try (Storage.Pruner pruner = storage.tryPruning()) {
      if (pruner != null && numbers.stream().allMatch(index::has)) {
        pruner.sweep(index::isUsed, keepsProgress);
      }
    }
  }

  /** Returns the generations that it has deleted. */
  static List<Integer> run(
      Storage storage,
      GenerationIndex index,
      HistoryPolicy policy,
      Generation newest,
      List<Integer> numbers,
      boolean keepsProgress)
      throws IOException {
    if (policy.keep() == null) {
      System.err.printf(
          "Warning: release 0.3.0 did not record how many generations %s keeps, so none is deleted. Pass --keep N once, and it is remembered.%n",
          storage.nameOf(""));
    }
    List<Integer> expired = new ArrayList<>(History.expired(policy, numbers, index.summaries()));
    expired.removeAll(History.beforeTotalLoss(newest, index.summaries()));
    Map<Integer, String> details = new HashMap<>();
    index.summaries().forEach(one -> details.put(one.number(), describe(one)));
    try (Storage.Pruner pruner = storage.tryPruning()) {
      if (pruner == null) {
        if (!expired.isEmpty()) {
          System.out.println("A later backup deletes the old generations, which are being read.");
        }
        expired = List.of();
      } else {
        for (int number : expired) {
          pruner.delete(number);
          index.remove(number);
          System.out.printf(
              "Deleted generation %d%s.%n",
              number, details.getOrDefault(number, ", which was damaged"));
        }
        pruner.sweep(index::isUsed, keepsProgress);
      }
    }
    index.write(storage);
    return expired;
  }

  private static String describe(History.Summary generation) {
    return " of "
        + Generation.time(generation.timeMs())
        + (generation.complete() ? "" : ", which was incomplete");
  }
}
