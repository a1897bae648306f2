package dev.tidemark.api.access;

import dev.tidemark.cut.CutField;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.repair.scrub.CheckField;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;

/**
 * Which of Tidemark's own calls a DescribeLogDirs request carries. Its rule and its handler both
 * switch over this, so the call that is authorized is the one that runs.
 */
public enum PrivateCall {
  CUT,
  LOST_TAIL,
  SNAPSHOT,
  RANGE_CHECK,
  COMPARISON,

  /** Kafka's ordinary request. */
  NONE,

  /** An invalid request. */
  SEVERAL;

  public static PrivateCall of(DescribeLogDirsRequestData request) {
    List<PrivateCall> calls = Arrays.stream(values()).filter(one -> one.isIn(request)).toList();
    return switch (calls.size()) {
      case 0 -> NONE;
      case 1 -> calls.getFirst();
      default -> SEVERAL;
    };
  }

  private boolean isIn(DescribeLogDirsRequestData request) {
    return switch (this) {
      case CUT -> CutField.stepIn(request) != null;
      case LOST_TAIL -> PrivateField.LOST_TAIL.isIn(request);
      case SNAPSHOT -> PrivateField.SNAPSHOT.isIn(request);
      case RANGE_CHECK -> CheckField.queryIn(request) != null;
      case COMPARISON -> PrivateField.COMPARISON.isIn(request);
      case NONE, SEVERAL -> false;
    };
  }
}
