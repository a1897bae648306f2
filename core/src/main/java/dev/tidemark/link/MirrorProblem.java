package dev.tidemark.link;

import java.util.Locale;
import org.apache.kafka.common.protocol.Errors;

/**
 * Why a mirror does not copy.
 *
 * @param message names the cause and, if an operator must act, the remedy
 */
public record MirrorProblem(Kind kind, String message) {
  /**
   * Only {@link #DIVERGED} lasts for the leader epoch. The leader keeps retrying after the others.
   */
  public enum Kind {
    /** The link's file is missing or invalid on this broker. */
    UNCONFIGURED,
    UNREACHABLE,
    /** The address leads to another cluster, or to one that is too old. */
    WRONG_SOURCE,
    /** The source has rejected the credentials, or denies a right. */
    UNAUTHORIZED,
    /** The source's partition has no leader, or has returned an error that should pass. */
    SOURCE_UNAVAILABLE,
    /** The records that the source has lost could not be kept as a lost tail. */
    CANNOT_TRUNCATE,
    /** The source's topic was deleted or re-created. */
    SOURCE_GONE,
    /** The logs differ in a way that leader epochs do not explain. */
    DIVERGED;

    public String word() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** The problem behind an error for a topic or partition at the source. */
  static MirrorProblem of(Errors error, String topic) {
    return switch (error) {
      case TOPIC_AUTHORIZATION_FAILED ->
          new MirrorProblem(
              Kind.UNAUTHORIZED,
              "The source denies access to %s. Grant the link's user Read on it there."
                  .formatted(topic));
      default ->
          new MirrorProblem(
              Kind.SOURCE_UNAVAILABLE, "The source returned %s for %s.".formatted(error, topic));
    };
  }

  static MirrorProblem gone(String cause) {
    return new MirrorProblem(
        Kind.SOURCE_GONE,
        cause
            + " The mirror keeps its records. Promote it, or delete it so that the link can start again.");
  }

  static MirrorProblem diverged(String cause) {
    return new MirrorProblem(
        Kind.DIVERGED,
        cause
            + " Nothing was changed. Promote the mirror, or delete it so that the link copies it again.");
  }
}
