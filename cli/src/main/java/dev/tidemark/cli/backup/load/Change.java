package dev.tidemark.cli.backup.load;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One line of a restore's plan.
 *
 * @param oldValue null if the cluster has none
 */
record Change(
    String kind, String resource, String key, @Nullable String oldValue, String newValue) {
  /** Such as {@code the config retention.ms of topic orders}. */
  String subject() {
    return "the %s %s %s %s"
        .formatted(
            kind.equals("acl") ? "ACL for" : kind, key, kind.equals("acl") ? "on" : "of", resource);
  }

  /** Returns the constant as it is written on the command line. */
  static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
