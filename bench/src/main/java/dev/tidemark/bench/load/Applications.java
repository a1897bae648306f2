package dev.tidemark.bench.load;

import java.util.List;

/** Default producers and group consumers of one client library, on one topic. */
public interface Applications {
  /** The time between two records of a producer. */
  long PAUSE_MS = 50;

  /** The library and its version. */
  String library();

  /** Makes each producer send one record to another topic. */
  void sendTo(String topic) throws Exception;

  Events events() throws Exception;

  /** Lets the producers finish, and stops all clients. */
  void stop() throws Exception;

  /**
   * What has happened so far. The lists have the wall clock times of each client's records.
   *
   * @param failed the number of records that the producers have given up
   */
  record Events(List<List<Long>> acknowledged, List<List<Long>> consumed, int failed) {
    public boolean haveAllStarted() {
      return acknowledged.stream().noneMatch(List::isEmpty)
          && consumed.stream().noneMatch(List::isEmpty);
    }

    /** The longest time within a period in which one of the clients had no record. */
    public static long longestPauseMs(List<List<Long>> clients, long fromMs, long toMs) {
      long longestMs = 0;
      for (List<Long> times : clients) {
        long lastMs = fromMs;
        for (long timeMs : times) {
          if (timeMs > fromMs && timeMs < toMs) {
            longestMs = Math.max(longestMs, timeMs - lastMs);
            lastMs = timeMs;
          }
        }
        longestMs = Math.max(longestMs, toMs - lastMs);
      }
      return longestMs;
    }
  }
}
