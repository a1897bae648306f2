package dev.tidemark.sim.check;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A response that a node sent as the leader of a partition.
 *
 * @param epoch the node's leader epoch
 * @param endOffset the end offset that it reported for consumers
 * @param notBeforeNs the earliest time at which the response can have been sent
 * @param receivedNs when the response was received
 */
public record LeaderObservation(
    int nodeId, int epoch, long endOffset, long notBeforeNs, long receivedNs) {
  /** The value of {@code endOffset} for a response that reports none. */
  public static final long NO_END = -1;

  /**
   * Finds three kinds of violation among one partition's responses. Two nodes led in the same
   * epoch. A response of an old epoch was sent after a response of a newer epoch was received, so
   * two nodes led at once. Or the end offset decreased.
   */
  public static List<String> violations(List<LeaderObservation> responses) {
    List<String> violations = new ArrayList<>();
    LeaderObservation[] sorted = responses.toArray(new LeaderObservation[0]);
    Arrays.sort(sorted, Comparator.comparingLong(LeaderObservation::receivedNs));
    Map<Integer, LeaderObservation> byEpoch = new HashMap<>();
    LeaderObservation[] newest = new LeaderObservation[sorted.length]; // prefix maxima
    LeaderObservation[] furthest = new LeaderObservation[sorted.length];
    for (int i = 0; i < sorted.length; i++) {
      LeaderObservation one = sorted[i];
      LeaderObservation same = byEpoch.putIfAbsent(one.epoch, one);
      if (same != null && same.nodeId != one.nodeId) {
        violations.add("two nodes led in one epoch: " + same + " and " + one);
      }
      newest[i] = i > 0 && newest[i - 1].epoch >= one.epoch ? newest[i - 1] : one;
      furthest[i] = i > 0 && furthest[i - 1].endOffset >= one.endOffset ? furthest[i - 1] : one;
      int before = receivedBefore(sorted, one.notBeforeNs) - 1;
      if (before >= 0 && newest[before].epoch > one.epoch) {
        violations.add("an old leader responded after a newer one: " + newest[before] + ", " + one);
      }
      if (before >= 0 && one.endOffset != NO_END && furthest[before].endOffset > one.endOffset) {
        violations.add("the end offset decreased: " + furthest[before] + ", " + one);
      }
    }
    return violations;
  }

  /** Counts the responses that were received before {@code atNs}. */
  private static int receivedBefore(LeaderObservation[] sorted, long atNs) {
    int low = 0;
    int high = sorted.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (sorted[middle].receivedNs < atNs) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
