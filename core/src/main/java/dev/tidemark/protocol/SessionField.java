package dev.tidemark.protocol;

import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The controller's broker.session.timeout.ms, in its answers to heartbeats: a tagged field of our
 * own. A broker must not lead for longer than the controller that answers waits for it.
 */
public final class SessionField {
  /** The tag. */
  static final int TAG = 10_001;

  private SessionField() {}

  /** Puts it into an answer; in milliseconds, at least 1. */
  public static void put(ApiMessage answer, long sessionMs) {
    TaggedLong.put(answer, TAG, sessionMs);
  }

  /** The shorter of what an answer tells and {@code ownMs}, which holds where it tells nothing. */
  public static long shorter(ApiMessage answer, long ownMs) {
    long told = TaggedLong.get(answer, TAG, ownMs);
    return told < 1 ? ownMs : Math.min(told, ownMs);
  }
}
